package io.tidelog.health;

import static io.tidelog.health.Fields.config;

import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.NodeReport.Certificate;
import io.tidelog.health.NodeReport.Damage;
import io.tidelog.health.NodeReport.Directory;
import io.tidelog.health.NodeReport.OpenTransaction;
import io.tidelog.storage.heal.SourceId;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/**
 * Carries a {@link NodeReport} in DescribeConfigs, because Kafka's protocol has no such request. A
 * broker returns these configs only to a request that names one of the two keys first, and Kafka
 * returns none. Each fact is one config with a field on each line. Nodes of different versions read
 * them, so only add configs, and fields at the end.
 *
 * <pre>
 * tidelog.health.node         time, active controller, voters, version
 * tidelog.health.metadata     offset
 * tidelog.health.directory    path, total bytes, free bytes, is full, failure
 * tidelog.health.damage       topic, partition, state, offsets, silent replicas
 * tidelog.health.open         topic, partition, producer id, start offset, is undecided
 * tidelog.health.certificate  listener, subject, not before, not after
 * tidelog.health.factor       setting, replication factor
 * tidelog.health.uses         check
 * tidelog.health.problem      finding, topic, detail, advice, awaited partition
 * tidelog.health.backup       writer, point, age, is stale, error, awaited broker
 * </pre>
 *
 * <p>A new API key could collide with one of Kafka's, and the console's port is optional. Send a
 * new finding as a problem with its advice: an older node ignores a problem that it does not know,
 * but rejects a whole report with an unknown state of damage.
 */
public final class ReportConfigs {
  /** Asks for the report. */
  static final String REPORT = "tidelog.health.report";

  /**
   * Asks for a report whose open transactions are those that the broker's coordinator tracks, of
   * the producer ids in the following keys. Their start offset is -1.
   */
  static final String TRACKED = "tidelog.health.tracked";

  /** The names of the two calls. */
  public static final List<String> CALLS = List.of(REPORT, TRACKED);

  private ReportConfigs() {}

  /** Asks a broker for its report. */
  public static DescribeConfigsRequestData request(int broker) {
    return request(broker, List.of(REPORT));
  }

  public static DescribeConfigsRequestData request(int broker, List<String> keys) {
    return new DescribeConfigsRequestData()
        .setResources(
            List.of(
                new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.BROKER.id())
                    .setResourceName(Integer.toString(broker))
                    .setConfigurationKeys(keys)));
  }

  /** Whether this is a request of a survey for this broker. */
  public static boolean isAskedBy(DescribeConfigsRequestData request, int broker) {
    return startsWith(request, broker, REPORT) || startsWith(request, broker, TRACKED);
  }

  /** Whether a request is only for this broker's configs, and names this key first. */
  public static boolean startsWith(DescribeConfigsRequestData request, int broker, String key) {
    if (request.resources().size() != 1) {
      return false;
    }
    DescribeConfigsResource resource = request.resources().get(0);
    List<String> keys = resource.configurationKeys();
    return resource.resourceType() == ConfigResource.Type.BROKER.id()
        && resource.resourceName().equals(Integer.toString(broker))
        && keys != null
        && !keys.isEmpty()
        && keys.get(0).equals(key);
  }

  static DescribeConfigsResponseData response(int broker, NodeReport report) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    all.add(
        config(
            "node", report.nowMs(), report.controller(), ids(report.voters()), report.version()));
    report.metadataOffset().ifPresent(offset -> all.add(config("metadata", offset)));
    for (Directory d : report.directories()) {
      all.add(
          config("directory", d.path(), d.totalBytes(), d.freeBytes(), d.isFull(), d.failure()));
    }
    for (Damage d : report.damage()) {
      String silent = ids(d.silent().stream().map(SourceId::encode).toList());
      all.add(config("damage", d.topic(), d.partition(), d.state(), d.what(), silent));
    }
    for (OpenTransaction t : report.open()) {
      all.add(
          config(
              "open", t.topic(), t.partition(), t.producerId(), t.startOffset(), t.isUndecided()));
    }
    for (Certificate c : report.certificates()) {
      all.add(config("certificate", c.listener(), c.subject(), c.notBeforeMs(), c.notAfterMs()));
    }
    report.replicationFactors().forEach((name, factor) -> all.add(config("factor", name, factor)));
    report.features().used().forEach(check -> all.add(config("uses", check)));
    for (Problem p : report.features().problems()) {
      all.add(
          config("problem", p.kind(), p.topic(), p.detail(), p.advice(), id(p.awaitedPartition())));
    }
    BackupStatus b = report.features().backup();
    if (b != null) {
      all.add(
          config(
              "backup",
              b.writer(),
              b.point(),
              b.ageMs(),
              b.isStale(),
              b.error(),
              id(b.awaitedBroker())));
    }
    return response(broker, all);
  }

  public static DescribeConfigsResponseData response(
      int broker, List<DescribeConfigsResourceResult> all) {
    return new DescribeConfigsResponseData()
        .setResults(
            List.of(
                new DescribeConfigsResult()
                    .setResourceType(ConfigResource.Type.BROKER.id())
                    .setResourceName(Integer.toString(broker))
                    .setConfigs(all)));
  }

  /**
   * Reads a response.
   *
   * @return empty if it has no report
   * @throws RuntimeException if it is malformed
   */
  public static Optional<NodeReport> read(List<DescribeConfigsResourceResult> configs) {
    return Fields.in(configs, "node").findFirst().map(node -> report(node, configs));
  }

  private static NodeReport report(Fields node, List<DescribeConfigsResourceResult> configs) {
    long nowMs = node.number();
    Integer controller = node.ids().stream().findFirst().orElse(null);
    List<Integer> voters = node.ids();
    return new NodeReport(
        NodeReport.Coverage.COMPLETE,
        node.textOrNull(),
        nowMs,
        controller,
        voters,
        Fields.in(configs, "metadata").mapToLong(Fields::number).findFirst(),
        Fields.in(configs, "directory").map(ReportConfigs::directory).toList(),
        Fields.in(configs, "damage").map(ReportConfigs::damage).toList(),
        Fields.in(configs, "open").map(ReportConfigs::open).toList(),
        Fields.in(configs, "certificate").map(ReportConfigs::certificate).toList(),
        Fields.in(configs, "factor")
            .map(f -> Map.entry(f.text(), f.integer()))
            .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
        features(configs));
  }

  private static FeatureReport features(List<DescribeConfigsResourceResult> configs) {
    List<Finding.Kind> kinds = Finding.Kind.all();
    return new FeatureReport(
        Fields.in(configs, "uses")
            .flatMap(f -> f.known(Finding.Check.all()))
            .collect(Collectors.toSet()),
        Fields.in(configs, "problem")
            .flatMap(f -> f.known(kinds).map(kind -> problem(kind, f)))
            .toList(),
        Fields.in(configs, "backup").map(ReportConfigs::backup).findFirst().orElse(null));
  }

  private static Problem problem(Finding.Kind kind, Fields f) {
    return new Problem(kind, f.text(), f.text(), f.text(), f.id());
  }

  private static BackupStatus backup(Fields f) {
    return new BackupStatus(f.integer(), f.number(), f.number(), f.flag(), f.text(), f.id());
  }

  private static String id(OptionalInt id) {
    return ids(id.stream().boxed().toList());
  }

  private static Directory directory(Fields f) {
    return new Directory(f.text(), f.number(), f.number(), f.flag(), f.textOrNull());
  }

  private static Damage damage(Fields f) {
    return new Damage(
        f.text(),
        f.integer(),
        Damage.State.valueOf(f.text()),
        f.text(),
        f.ids().stream().map(SourceId::decode).toList());
  }

  private static OpenTransaction open(Fields f) {
    return new OpenTransaction(f.text(), f.integer(), f.number(), f.number(), f.flag());
  }

  private static Certificate certificate(Fields f) {
    return new Certificate(f.text(), f.text(), f.number(), f.number());
  }

  private static String ids(List<Integer> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
  }
}
