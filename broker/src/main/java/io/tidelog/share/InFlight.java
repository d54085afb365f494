package io.tidelog.share;

import io.tidelog.feature.NodeCall;
import io.tidelog.health.Fields;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.replica.Features;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/**
 * Carries the unfinished records of a share group in DescribeConfigs, by the rules of {@link
 * Fields}. Only the leader of a partition knows them, so a reader asks every leader.
 *
 * <pre>
 * tidelog.health.in-flight  (marks the response, and is the key that asks for it)
 * tidelog.health.window     topic, partition, start offset, end offset, blocked ms, acquired,
 *                           available, delayed, archiving, dead-letter error, number of ranges
 * tidelog.health.range      first offset, last offset, state, delivery count, member, remaining ms
 * </pre>
 *
 * The ranges are in the order of their windows.
 */
public final class InFlight {
  /** By topic, then by partition. */
  public static final Comparator<ShareWindow> ORDER =
      Comparator.comparing(ShareWindow::topic).thenComparingInt(ShareWindow::partition);

  static final int MAX_RANGES_OF_PARTITION = 100;

  /** Beyond this many in a response, a partition has only its first range. */
  static final int MAX_RANGES = 10_000;

  private static final List<String> KEYS = List.of("tidelog.health.in-flight");

  private InFlight() {}

  public static DescribeConfigsRequestData request(String group) {
    return new DescribeConfigsRequestData()
        .setResources(
            List.of(
                new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.GROUP.id())
                    .setResourceName(group)
                    .setConfigurationKeys(KEYS)));
  }

  /** The group, if this is such a request. */
  public static Optional<String> groupOf(DescribeConfigsRequestData request) {
    return request.resources().stream()
        .filter(one -> request.resources().size() == 1)
        .filter(one -> one.resourceType() == ConfigResource.Type.GROUP.id())
        .filter(one -> KEYS.equals(one.configurationKeys()))
        .map(DescribeConfigsResource::resourceName)
        .findFirst();
  }

  /** It needs the permissions of DescribeShareGroupOffsets. */
  public static NodeCall servedBy(Features features) {
    return new NodeCall(
        KEYS.getFirst(),
        ConfigResource.Type.GROUP,
        Permission.DESCRIBE_GROUP,
        asked -> {
          String group = asked.request().resources().getFirst().resourceName();
          return CompletableFuture.completedFuture(
              response(features, group, asked.shows(Permission.DESCRIBE_TOPIC)));
        });
  }

  /** Reports this broker's partitions. Not for event loops. */
  public static DescribeConfigsResponseData response(
      Features features, String group, Predicate<String> showsTopic) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    all.add(Fields.config("in-flight"));
    int left = MAX_RANGES;
    for (ShareWindow w :
        features
            .find(ShareProbe.class)
            .map(shares -> shares.windows(group::equals, MAX_RANGES_OF_PARTITION))
            .orElse(List.of())) {
      if (!showsTopic.test(w.topic())) {
        continue;
      }
      List<ShareWindow.Range> ranges = w.ranges().stream().limit(Math.max(1, left)).toList();
      left -= ranges.size();
      all.add(
          Fields.config(
              "window",
              w.topic(),
              w.partition(),
              w.startOffset(),
              w.endOffset(),
              w.blockedMs(),
              w.acquired(),
              w.available(),
              w.delayed(),
              w.archiving(),
              w.deadLetterError(),
              ranges.size()));
      for (ShareWindow.Range r : ranges) {
        all.add(
            Fields.config(
                "range",
                r.firstOffset(),
                r.lastOffset(),
                r.state(),
                r.deliveryCount(),
                r.memberId(),
                r.remainingMs()));
      }
    }
    return new DescribeConfigsResponseData()
        .setResults(
            List.of(
                new DescribeConfigsResult()
                    .setResourceType(ConfigResource.Type.GROUP.id())
                    .setResourceName(group)
                    .setConfigs(all)));
  }

  /** Empty if the broker did not report, as Kafka does not, or if its report is malformed. */
  public static Optional<List<ShareWindow>> read(String group, DescribeConfigsResponseData data) {
    List<DescribeConfigsResourceResult> configs =
        data.results().stream().flatMap(result -> result.configs().stream()).toList();
    try {
      if (Fields.in(configs, "in-flight").findAny().isEmpty()) {
        return Optional.empty();
      }
      Iterator<Fields> ranges = Fields.in(configs, "range").iterator();
      List<ShareWindow> windows = new ArrayList<>();
      for (Fields f : Fields.in(configs, "window").toList()) {
        windows.add(
            new ShareWindow(
                group,
                f.text(),
                f.integer(),
                f.number(),
                f.number(),
                f.number(),
                f.number(),
                f.number(),
                f.number(),
                f.number(),
                f.textOrNull(),
                take(ranges, f.integer())));
      }
      return Optional.of(windows);
    } catch (RuntimeException malformed) {
      return Optional.empty();
    }
  }

  private static List<ShareWindow.Range> take(Iterator<Fields> ranges, int count) {
    List<ShareWindow.Range> taken = new ArrayList<>();
    while (taken.size() < count) {
      Fields f = ranges.next();
      taken.add(
          new ShareWindow.Range(
              f.number(),
              f.number(),
              ShareWindow.State.valueOf(f.text()),
              f.integer(),
              f.textOrNull(),
              f.number()));
    }
    return taken;
  }
}
