package io.tidelog.health;

import io.tidelog.metrics.Probes;
import io.tidelog.metrics.ShareWindow;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/**
 * Carries the unfinished records of a share group in DescribeConfigs, by the rules of {@link
 * ReportConfigs}. Only the leader of a partition knows them, so a reader asks every leader.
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

  /** Reports this broker's partitions. Not for event loops. */
  public static DescribeConfigsResponseData response(
      Probes probes, String group, Predicate<String> showsTopic) {
    List<DescribeConfigsResourceResult> all = new ArrayList<>();
    all.add(ReportConfigs.config("in-flight"));
    int left = MAX_RANGES;
    for (ShareWindow w :
        probes
            .shares()
            .map(shares -> shares.windows(group::equals, MAX_RANGES_OF_PARTITION))
            .orElse(List.of())) {
      if (!showsTopic.test(w.topic())) {
        continue;
      }
      List<ShareWindow.Range> ranges = w.ranges().stream().limit(Math.max(1, left)).toList();
      left -= ranges.size();
      all.add(
          ReportConfigs.config(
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
            ReportConfigs.config(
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
      if (ReportConfigs.fields(configs, "in-flight").findAny().isEmpty()) {
        return Optional.empty();
      }
      List<ShareWindow.Range> ranges =
          ReportConfigs.fields(configs, "range").map(InFlight::range).toList();
      List<ShareWindow> windows = new ArrayList<>();
      int from = 0;
      for (String[] f : ReportConfigs.fields(configs, "window").toList()) {
        int to = from + Integer.parseInt(f[10]);
        windows.add(window(group, f, ranges.subList(from, to)));
        from = to;
      }
      return Optional.of(windows);
    } catch (RuntimeException malformed) {
      return Optional.empty();
    }
  }

  private static ShareWindow window(String group, String[] f, List<ShareWindow.Range> ranges) {
    return new ShareWindow(
        group,
        f[0],
        Integer.parseInt(f[1]),
        Long.parseLong(f[2]),
        Long.parseLong(f[3]),
        Long.parseLong(f[4]),
        Long.parseLong(f[5]),
        Long.parseLong(f[6]),
        Long.parseLong(f[7]),
        Long.parseLong(f[8]),
        f[9].isEmpty() ? null : f[9],
        ranges);
  }

  private static ShareWindow.Range range(String[] f) {
    return new ShareWindow.Range(
        Long.parseLong(f[0]),
        Long.parseLong(f[1]),
        ShareWindow.State.valueOf(f[2]),
        Integer.parseInt(f[3]),
        f[4].isEmpty() ? null : f[4],
        Long.parseLong(f[5]));
  }
}
