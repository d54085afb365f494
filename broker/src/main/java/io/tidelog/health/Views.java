package io.tidelog.health;

import io.tidelog.storage.store.ClockSteps;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * How the brokers that responded see the cluster.
 *
 * @param outdated by broker, how it has differed from the others throughout a survey
 * @param isSourceOutdated whether the partitions of the facts come from such a broker
 * @param otherClusters describes each bootstrap address at which another cluster has responded
 */
@NullMarked
public record Views(
    List<View> all,
    Map<Integer, String> outdated,
    boolean isSourceOutdated,
    List<String> otherClusters) {
  public static final Views NONE = new Views(List.of());

  /** Far more than a response takes, and far less than a wrong time zone. */
  public static final long CLOCK_TOLERANCE_MS = ClockSteps.TOLERANCE_MS;

  /**
   * One broker's view. All but the list of brokers needs its report.
   *
   * @param listed the brokers that it gives to clients
   * @param offset how far it has applied the metadata log
   */
  record View(
      int broker,
      Set<Integer> listed,
      OptionalLong offset,
      OptionalLong clockMs,
      boolean hasLostController) {

    static View of(int broker, Set<Integer> listed, NodeReport report) {
      return new View(
          broker,
          listed,
          report.metadataOffset(),
          report.isComplete() ? OptionalLong.of(report.nowMs()) : OptionalLong.empty(),
          report.isComplete() && report.controller() == null);
    }
  }

  Views(List<View> all) {
    this(all, Map.of(), false, List.of());
  }

  /**
   * The view to believe. Where offsets are unknown, the majority decides, and then the shorter
   * list, because a broker that is cut off does not learn that it is fenced.
   */
  Optional<View> newest() {
    boolean haveOffsets = all.stream().allMatch(view -> view.offset.isPresent());
    return all.stream()
        .max(
            Comparator.<View, Boolean>comparing(view -> !view.hasLostController)
                .thenComparingLong(view -> haveOffsets ? view.offset.getAsLong() : 0)
                .thenComparingLong(
                    view -> all.stream().filter(one -> one.listed.equals(view.listed)).count())
                .thenComparing(view -> view.listed.contains(view.broker))
                .thenComparingInt(view -> -view.listed.size()));
  }

  /**
   * How brokers differ from the newest view. The metadata may change all the time, so a broker only
   * has to reach the offset that was the newest in the earlier views.
   */
  Map<Integer, String> differencesSince(Views earlier) {
    long dueOffset = earlier.newest().map(view -> view.offset.orElse(0)).orElse(0L);
    Map<Integer, String> differences = new TreeMap<>();
    Optional<View> newest = newest();
    for (View view : all) {
      if (view.hasLostController) {
        differences.put(view.broker, "has no contact with the controller, or is shutting down");
      } else if (view.offset.orElse(dueOffset) < dueOffset) {
        differences.put(
            view.broker,
            "has the metadata up to offset %d, and another broker up to %d"
                .formatted(view.offset.getAsLong(), dueOffset));
      } else if (!view.listed.equals(newest.orElseThrow().listed)) {
        differences.put(
            view.broker,
            "lists brokers %s, and broker %d lists %s"
                .formatted(view.listed, newest.get().broker, newest.get().listed));
      }
    }
    return differences;
  }

  /** The brokers whose clock is near no majority of the reported clocks. */
  List<Integer> withWrongClock() {
    List<View> known = all.stream().filter(view -> view.clockMs.isPresent()).toList();
    return known.stream()
        .filter(
            view -> 2 * known.stream().filter(one -> areNear(view, one)).count() <= known.size())
        .map(View::broker)
        .toList();
  }

  private static boolean areNear(View one, View other) {
    return Math.abs(one.clockMs.getAsLong() - other.clockMs.getAsLong()) <= CLOCK_TOLERANCE_MS;
  }

  /** Whether this broker has reported all that the comparison needs. */
  boolean isComplete(int broker) {
    return all.stream().anyMatch(view -> view.broker == broker && view.offset.isPresent());
  }
}
