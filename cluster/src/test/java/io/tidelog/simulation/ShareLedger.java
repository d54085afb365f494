package io.tidelog.simulation;

import java.util.BitSet;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** What the share consumers have done with the records of one partition. */
final class ShareLedger {
  final History partition;

  private final Events events;

  /** A consumer has processed these, whether or not a broker has heard of it. */
  private final BitSet accepted = new BitSet();

  /** A broker has confirmed that these are accepted or rejected. */
  private final BitSet confirmed = new BitSet();

  /** A lost tail can return with the same records, which stay accepted. */
  private final Set<Entry> acceptedRecords = new HashSet<>();

  private final BitSet deadLetters = new BitSet();
  private long end;

  ShareLedger(Events events, History partition) {
    this.events = events;
    this.partition = partition;
  }

  void accepted(long offset) {
    accepted.set((int) offset);
    Optional.ofNullable(partition.at(offset)).ifPresent(acceptedRecords::add);
  }

  void confirmed(long offset) {
    events.count("confirmed acknowledgement");
    confirmed.set((int) offset);
  }

  /** Other records get the offsets from this one on. */
  void truncated(long offset) {
    accepted.clear((int) offset, Integer.MAX_VALUE);
    confirmed.clear(); // A fault between the reset and the write of the state repeats records.
  }

  /** The share coordinator has lost its last records. */
  void stateTruncated() {
    confirmed.clear();
  }

  BitSet confirmedSoFar() {
    return (BitSet) confirmed.clone();
  }

  /**
   * @param forbidden the offsets that were confirmed before the fetch was sent
   */
  void delivered(int brokerId, Entry entry, BitSet forbidden) {
    partition.served(brokerId, entry);
    if (entry.transaction() != null) {
      partition.filtered(brokerId, entry, true);
    }
    // A leader confirms whatever is below its log start offset, which the next one may not have.
    events.check(
        !forbidden.get((int) entry.offset())
            || !confirmed.get((int) entry.offset())
            || partition.mayBeDeleted(entry),
        "Broker %d delivers %s of %s after its acknowledgement succeeded",
        brokerId,
        entry,
        partition);
  }

  void deadLetter(long offset, Entry letter) {
    events.count("dead letter");
    if (partition.lostRecords.stream().anyMatch(lost -> lost.offset() == offset)) {
      // It may be the letter of the record that had this offset before.
      Entry now = partition.at(offset);
      if (now == null || (letter.value() != null && !letter.value().equals(now.value()))) {
        return;
      }
    }
    deadLetters.set((int) offset);
    events.check(
        letter.value() == null || letter.value().equals(partition.at(offset).value()),
        "The dead letter of %s of %s has another value",
        partition.at(offset),
        partition);
  }

  /** The leader's start offset has reached the end of the partition. */
  void finished() {
    end = partition.end();
  }

  void checkNothingIsLost() {
    for (int offset = 0; offset < end; offset++) {
      Entry entry = partition.at(offset);
      if (accepted.get(offset)
          || deadLetters.get(offset)
          || entry == null
          || acceptedRecords.contains(entry)
          || entry.marker() != null
          || partition.mayBeDeleted(entry)) {
        continue;
      }
      if (partition.topic.isCompacted()) {
        partition.skipped(0, offset, offset + 1);
      } else {
        events.check(
            entry.transaction() != null,
            "%s of %s was neither accepted nor dead-lettered",
            entry,
            partition);
        partition.filtered(0, entry, false);
        events.count("aborted record");
      }
    }
  }
}
