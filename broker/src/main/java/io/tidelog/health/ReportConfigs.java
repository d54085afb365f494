package io.tidelog.health;

import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.NodeReport.Certificate;
import io.tidelog.health.NodeReport.Damage;
import io.tidelog.health.NodeReport.Directory;
import io.tidelog.health.NodeReport.OpenTransaction;
import io.tidelog.metrics.BackupProbe;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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
 * tidelog.health.node         time, active controller, voters
 * tidelog.health.directory    path, total bytes, free bytes, is full, failure
 * tidelog.health.damage       topic, partition, state, offsets, silent replicas
 * tidelog.health.open         topic, partition, producer id, start offset, is undecided
 * tidelog.health.certificate  listener, subject, not before, not after
 * tidelog.health.factor       setting, replication factor
 * tidelog.health.uses         check
 * tidelog.health.problem      finding, topic, detail, advice
 * tidelog.health.backup       writer, point, age, is stale, error
 * </pre>
 */
public final class ReportConfigs {
  /** Asks for the report. */
  static final String REPORT = "tidelog.health.report";

  /**
   * Asks for a report whose open transactions are those that the broker's coordinator tracks, of
   * the producer ids in the following keys. Their start offset is -1.
   */
  static final String TRACKED = "tidelog.health.tracked";

  private static final String PREFIX = "tidelog.health.";
  private static final int MAX_FIELD_CHARS = 1_000;

  private ReportConfigs() {}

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
    all.add(config("node", report.nowMs(), report.controller(), ids(report.voters())));
    for (Directory d : report.directories()) {
      all.add(
          config("directory", d.path(), d.totalBytes(), d.freeBytes(), d.isFull(), d.failure()));
    }
    for (Damage d : report.damage()) {
      all.add(config("damage", d.topic(), d.partition(), d.state(), d.what(), ids(d.silent())));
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
      all.add(config("problem", p.kind(), p.topic(), p.detail(), p.advice()));
    }
    BackupProbe.Status b = report.features().backup();
    if (b != null) {
      all.add(config("backup", b.writer(), b.point(), b.ageMs(), b.isStale(), b.error()));
    }
    return response(broker, all);
  }

  /** The response to a step of the backup's barrier. */
  public static DescribeConfigsResponseData barrierResponse(int broker, List<String> lines) {
    return response(broker, lines.stream().map(line -> config("barrier", line)).toList());
  }

  /** The lines of such a response; none from a broker that takes no part. */
  public static List<String> barrierLines(DescribeConfigsResponseData response) {
    return fields(response.results().get(0).configs(), "barrier").map(f -> f[0]).toList();
  }

  private static DescribeConfigsResponseData response(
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
  static Optional<NodeReport> read(List<DescribeConfigsResourceResult> configs) {
    return fields(configs, "node")
        .findFirst()
        .map(
            node ->
                new NodeReport(
                    NodeReport.Coverage.COMPLETE,
                    Long.parseLong(node[0]),
                    node[1].isEmpty() ? null : Integer.valueOf(node[1]),
                    ids(node[2]),
                    fields(configs, "directory").map(ReportConfigs::directory).toList(),
                    fields(configs, "damage").map(ReportConfigs::damage).toList(),
                    fields(configs, "open").map(ReportConfigs::open).toList(),
                    fields(configs, "certificate").map(ReportConfigs::certificate).toList(),
                    fields(configs, "factor")
                        .collect(Collectors.toMap(f -> f[0], f -> Integer.valueOf(f[1]))),
                    features(configs)));
  }

  private static FeatureReport features(List<DescribeConfigsResourceResult> configs) {
    return new FeatureReport(
        fields(configs, "uses")
            .flatMap(f -> known(Finding.Check.values(), f[0]))
            .collect(Collectors.toSet()),
        fields(configs, "problem")
            .flatMap(
                f ->
                    known(Finding.Kind.values(), f[0])
                        .map(kind -> new Problem(kind, f[1], f[2], f.length > 3 ? f[3] : "")))
            .toList(),
        fields(configs, "backup").map(ReportConfigs::backup).findFirst().orElse(null));
  }

  private static BackupProbe.Status backup(String[] f) {
    return new BackupProbe.Status(
        Integer.parseInt(f[0]),
        Long.parseLong(f[1]),
        Long.parseLong(f[2]),
        Boolean.parseBoolean(f[3]),
        f[4]);
  }

  /** Leaves out a name of a later version. */
  private static <T extends Enum<T>> Stream<T> known(T[] all, String name) {
    return Stream.of(all).filter(one -> one.name().equals(name));
  }

  private static Directory directory(String[] f) {
    return new Directory(
        f[0],
        Long.parseLong(f[1]),
        Long.parseLong(f[2]),
        Boolean.parseBoolean(f[3]),
        f[4].isEmpty() ? null : f[4]);
  }

  private static Damage damage(String[] f) {
    return new Damage(f[0], Integer.parseInt(f[1]), Damage.State.valueOf(f[2]), f[3], ids(f[4]));
  }

  private static OpenTransaction open(String[] f) {
    return new OpenTransaction(
        f[0],
        Integer.parseInt(f[1]),
        Long.parseLong(f[2]),
        Long.parseLong(f[3]),
        f.length > 4 && Boolean.parseBoolean(f[4]));
  }

  private static Certificate certificate(String[] f) {
    return new Certificate(f[0], f[1], Long.parseLong(f[2]), Long.parseLong(f[3]));
  }

  static DescribeConfigsResourceResult config(String kind, Object... fields) {
    String value =
        Stream.of(fields)
            .map(field -> field == null ? "" : field.toString().replace('\n', ' '))
            .map(text -> text.substring(0, Math.min(text.length(), MAX_FIELD_CHARS)))
            .collect(Collectors.joining("\n"));
    return new DescribeConfigsResourceResult()
        .setName(PREFIX + kind)
        .setValue(value)
        .setReadOnly(true);
  }

  /** A config that a user has stored under such a name is not read-only. */
  static Stream<String[]> fields(List<DescribeConfigsResourceResult> all, String kind) {
    return all.stream()
        .filter(config -> config.name().equals(PREFIX + kind) && config.readOnly())
        .map(config -> config.value().split("\n", -1));
  }

  private static String ids(List<Integer> ids) {
    return ids.stream().map(String::valueOf).collect(Collectors.joining(","));
  }

  private static List<Integer> ids(String list) {
    return list.isEmpty()
        ? List.of()
        : Stream.of(list.split(",", -1)).map(Integer::valueOf).toList();
  }
}
