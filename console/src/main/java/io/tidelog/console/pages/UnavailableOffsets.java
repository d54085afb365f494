package io.tidelog.console.pages;

import io.tidelog.healing.Healer;
import java.util.List;

/**
 * Offsets that this broker's replica lacks, and that no reachable replica has.
 *
 * @param silentBrokers those that did not respond, and may have the offsets
 * @param message includes the command that gives them up
 */
record UnavailableOffsets(
    String topic, int partition, List<Range> ranges, List<Integer> silentBrokers, String message) {

  /** The last offset is null if the end of the log is unknown. */
  record Range(long firstOffset, Long lastOffset) {}

  static UnavailableOffsets of(Healer.Unavailable replica) {
    return new UnavailableOffsets(
        replica.partition().topic(),
        replica.partition().partition(),
        replica.ranges().stream()
            .map(range -> new Range(range.start(), replica.isEndUnknown() ? null : range.end() - 1))
            .toList(),
        replica.silentBrokers(),
        replica.message());
  }
}
