package io.tidelog.healing;

import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Encodes a broker's unavailable offsets as read-only broker configs, so that any Admin client can
 * reach them. Nothing is stored. The SUBTRACT operation on such a config gives ranges up.
 *
 * <pre>
 * tidelog.unavailable.replicas=1
 * tidelog.unavailable.offsets.orders-0=role=leader;offsets=20-29,50-;silent=2,3
 * tidelog.unavailable.offsets.orders-1=role=leader;offsets=7-9;silent=;reused
 * </pre>
 */
public final class UnavailableConfigs {
  /** How many replicas have such offsets. A broker without this config cannot give any up. */
  public static final String COUNT = "tidelog.unavailable.replicas";

  /** Followed by the name of a partition. */
  public static final String PREFIX = "tidelog.unavailable.offsets.";

  /** Starts the error message if some offsets were restored after all; the others follow it. */
  public static final String PARTLY = "Some offsets were restored. Given up: ";

  /** A config value has at most 32,767 bytes. */
  public static final int MAX_RANGES = 500;

  private static final Pattern NAME = Pattern.compile(Pattern.quote(PREFIX) + "(.+)-(\\d{1,9})");
  private static final Pattern VALUE =
      Pattern.compile("role=(\\w+);offsets=([^;]*);silent=([^;]*)(;reused)?(;.*)?");
  private static final Pattern RANGE = Pattern.compile("(\\d{1,18})-(\\d{0,18})");

  private UnavailableConfigs() {}

  public static String name(TopicPartition partition) {
    return PREFIX + partition.topic() + "-" + partition.partition();
  }

  public static String value(Unavailable replica) {
    return "role=%s;offsets=%s;silent=%s%s"
        .formatted(
            replica.isLeader() ? "leader" : "follower",
            format(replica.ranges()),
            replica.silent().stream()
                .map(source -> String.valueOf(source.encode()))
                .collect(Collectors.joining(",")),
            replica.isOnlyReused() ? ";reused" : "");
  }

  /** The first and the last offset of each range; one without an end has no last offset. */
  public static String format(List<OffsetRange> ranges) {
    return ranges.stream()
        .limit(MAX_RANGES)
        .map(r -> r.start() + "-" + (r.isOpen() ? "" : Long.toString(r.end() - 1)))
        .collect(Collectors.joining(","));
  }

  /** Reads a config, or throws IllegalArgumentException. */
  public static Unavailable parse(String name, String value) {
    Matcher partition = match(NAME, name);
    Matcher fields = match(VALUE, value);
    return new Unavailable(
        new TopicPartition(partition.group(1), Integer.parseInt(partition.group(2))),
        fields.group(1).equals("leader"),
        parseRanges(fields.group(2)),
        items(fields.group(3)).stream().map(Integer::valueOf).map(SourceId::decode).toList(),
        fields.group(4) != null);
  }

  /** Reads ascending ranges, or throws IllegalArgumentException. */
  public static List<OffsetRange> parseRanges(String text) {
    List<OffsetRange> ranges = new ArrayList<>();
    long previousEnd = 0;
    for (String item : items(text)) {
      Matcher range = match(RANGE, item);
      long start = Long.parseLong(range.group(1));
      long end = range.group(2).isEmpty() ? Long.MAX_VALUE : Long.parseLong(range.group(2)) + 1;
      if (start < previousEnd || end <= start || ranges.size() == MAX_RANGES) {
        throw new IllegalArgumentException("Expected at most " + MAX_RANGES + " ascending ranges.");
      }
      ranges.add(new OffsetRange(start, end));
      previousEnd = end;
    }
    return ranges;
  }

  private static List<String> items(String list) {
    return list.isEmpty() ? List.of() : List.of(list.split(",", -1));
  }

  private static Matcher match(Pattern pattern, String text) {
    Matcher matcher = pattern.matcher(text);
    if (!matcher.matches()) {
      throw new IllegalArgumentException("Expected a value of the form " + pattern + ".");
    }
    return matcher;
  }
}
