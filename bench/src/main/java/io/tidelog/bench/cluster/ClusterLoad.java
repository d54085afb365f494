package io.tidelog.bench.cluster;

import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A load as the command line names it, such as groups-500.
 *
 * @param count the number in its name
 */
record ClusterLoad(Kind kind, OptionalInt count) {
  private static final Pattern NAME = Pattern.compile("([a-z-]+?)(?:-([1-9]\\d{0,5}))?");

  /** Whether a name ends in a number. */
  private enum Count {
    NEVER,
    OPTIONAL,
    ALWAYS
  }

  enum Kind {
    IDLE(Count.NEVER),
    STEADY(Count.NEVER),
    KEYED(Count.OPTIONAL),
    KEYED_HIGHEST(Count.OPTIONAL),
    BULK(Count.NEVER),
    SINGLE(Count.NEVER),
    HIGHEST(Count.NEVER),
    FANOUT(Count.ALWAYS),
    WAITERS(Count.ALWAYS),
    GROUPS(Count.ALWAYS),
    TRANSACTIONS(Count.OPTIONAL),
    PARTITIONS(Count.ALWAYS),
    GROW(Count.ALWAYS),
    COPY(Count.NEVER),
    ROLLING(Count.NEVER),
    FAILOVER(Count.NEVER),
    FAILOVER_CONTROLLER(Count.NEVER);

    private final Count count;

    Kind(Count count) {
      this.count = count;
    }

    private String word() {
      return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
  }

  /** Empty if no load has this name. */
  static Optional<ClusterLoad> parse(String name) {
    Matcher parts = NAME.matcher(name);
    if (!parts.matches()) {
      return Optional.empty();
    }
    OptionalInt count =
        parts.group(2) == null
            ? OptionalInt.empty()
            : OptionalInt.of(Integer.parseInt(parts.group(2)));
    return Arrays.stream(Kind.values())
        .filter(kind -> kind.word().equals(parts.group(1)))
        .filter(kind -> kind.count != (count.isPresent() ? Count.NEVER : Count.ALWAYS))
        .map(kind -> new ClusterLoad(kind, count))
        .findFirst();
  }

  String name() {
    return kind.word() + (count.isPresent() ? "-" + count.getAsInt() : "");
  }
}
