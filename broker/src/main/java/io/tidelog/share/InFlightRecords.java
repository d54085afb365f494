package io.tidelog.share;

import static io.tidelog.share.Range.NEVER;

import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.share.Range.State;
import io.tidelog.share.Range.Write;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRecordStateException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.StateBatch;

/**
 * The delivery state of one share partition: a state machine without I/O, threads or a clock.
 *
 * <p>Offsets below {@link #start} are finished, and those from {@link #end} on were never
 * delivered. An offset between them has a {@link Range}, unless the log does not have it. These
 * invariants always hold:
 *
 * <ol>
 *   <li>Ranges do not overlap, and lie below the end offset. Neither offset ever decreases.
 *   <li>A record has at most one owner, and each delivery increases its delivery count.
 *   <li>An acknowledgement takes effect when it is stored. Until then nobody can acquire the
 *       record. If the write fails, the member keeps its lock.
 *   <li>A finished record never changes again.
 *   <li>The start offset passes a record only if its final state is stored, or if the log shows
 *       that it is deleted or aborted.
 *   <li>A record that needs a dead letter is finished only by {@link #deadLettersWritten}.
 * </ol>
 */
final class InFlightRecords {
  /** No new records are delivered while there are this many ranges. */
  static final int FULL_RANGES = 10_000;

  /** The share coordinator must fit them into one record. */
  static final int MAX_RANGES = 40_000;

  /** A partition may have this many, whatever the others have. */
  static final int FREE_RANGES = 64;

  /** With a redelivery delay, this many times the record locks may be unfinished. */
  static final int UNFINISHED_PER_LOCK = 10;

  private static final long WRITE_BACKOFF_MS = 1000;

  /** Records that wait for their dead letters. */
  record Letters(long first, long last, int deliveryCount, boolean isRejected) {}

  private final Ranges ranges = new Ranges();
  private final ShareProbe.Counters counters;
  private ShareGroupSettings settings;
  private long end;
  private long logStart;

  /** How many more ranges the broker's limit allows. */
  private long spareRanges = Long.MAX_VALUE;

  /** No lock expires and no delay ends earlier. */
  private long earliestDeadlineMs = NEVER;

  private long writeDueMs;
  private boolean isWriting;
  private boolean mayHaveLetters;

  /** The offsets at the last check, and when either last moved. */
  private long checkedStart;

  private long checkedEnd;
  private long movedMs;

  /**
   * @param start the stored start offset, or else that of the group's offset reset
   */
  InFlightRecords(
      long start,
      ReadShareGroupStateResponseData.PartitionResult stored,
      ShareGroupSettings settings,
      ShareProbe.Counters counters,
      long nowMs) {
    this.settings = settings;
    this.counters = counters;
    // Without a stored start, the next load applies the offset reset, and "latest" skips records.
    this.writeDueMs = stored.startOffset() < 0 ? nowMs : NEVER;
    this.end = start;
    this.movedMs = nowMs;
    for (ReadShareGroupStateResponseData.StateBatch batch : stored.stateBatches()) {
      long first = Math.max(end, batch.firstOffset());
      if (first > batch.lastOffset() || batch.lastOffset() == Long.MAX_VALUE) {
        continue;
      }
      if (first > end) {
        ranges.add(new Range(end, first - 1, State.AVAILABLE, 0, null));
      }
      Range range =
          new Range(
              first,
              batch.lastOffset(),
              State.AVAILABLE,
              Math.max(0, batch.deliveryCount()),
              new Range.Unit(first, batch.lastOffset()));
      boolean isExhausted = range.deliveryCount >= settings.deliveryCountLimit();
      range.acknowledgement = isExhausted ? Acknowledgement.RELEASE : Acknowledgement.REJECT;
      // Without a delay: one that began anew with each load might never end.
      range.become(State.ofStored(batch.deliveryState()));
      mayHaveLetters |= range.state == State.ARCHIVING;
      ranges.add(range);
      end = range.last + 1;
    }
    settle(nowMs);
  }

  void configure(ShareGroupSettings newSettings, long newSpareRanges) {
    settings = newSettings;
    spareRanges = newSpareRanges;
  }

  ShareGroupSettings settings() {
    return settings;
  }

  long start() {
    return ranges.isEmpty() ? end : ranges.firstOffset();
  }

  long end() {
    return end;
  }

  int rangeCount() {
    return ranges.size();
  }

  // ---- Acquiring

  /** Where the next fetch reads; -1 if nothing is available and the window is full. */
  long nextOffset() {
    for (Range range : ranges) {
      if (range.isAcquirable()) {
        return range.first;
      }
    }
    return freeLocks() > 0 ? end : -1;
  }

  /**
   * The last offset that a fetch needs to read. It stops before a long run of records that it
   * cannot acquire, because the response would have to carry them.
   */
  long lastNeeded(int maxRecords) {
    long free = freeLocks();
    long wanted = free > 0 ? Math.min(free, maxRecords) : maxRecords;
    long maxSkipped = Math.max(maxRecords, 100);
    long last = -1;
    for (Range range : ranges) {
      if (range.isAcquirable()) {
        boolean isSameUnit = range.unit != null && range.unit.first() <= last;
        if (last >= 0 && !isSameUnit && (wanted <= 0 || range.first - last > maxSkipped)) {
          return last;
        }
        last = range.unit == null ? Math.min(range.last, range.first + wanted - 1) : range.last;
        wanted -= range.size();
      }
    }
    return free > 0 && wanted > 0 && (last < 0 || end - last <= maxSkipped)
        ? end + wanted - 1
        : last;
  }

  /** Kafka limits the span of offsets, so one delayed record would stop the whole partition. */
  private long freeLocks() {
    if (ranges.size() >= FULL_RANGES || (spareRanges <= 0 && !ranges.isEmpty())) {
      return 0;
    }
    long locks = settings.maxRecordLocks();
    if (settings.redeliveryDelayMs() <= 0) {
      return locks - (end - Math.max(start(), logStart));
    }
    long unfinished = 0;
    long delayed = 0;
    for (Range range : ranges) {
      unfinished += range.state.isFinished() ? 0 : range.size();
      delayed += range.isDelayed() ? range.size() : 0;
    }
    return Math.min(locks - (unfinished - delayed), UNFINISHED_PER_LOCK * locks - unfinished);
  }

  /**
   * Acquires records of batches that were read at an earlier {@link #nextOffset}.
   *
   * @param batches not empty
   */
  List<AcquiredRecords> acquire(Demand demand, long readAt, List<Batch> batches, long nowMs) {
    long free = freeLocks();
    long budget = Math.min(demand.maxRecords(), free > 0 ? free : end - readAt);
    long last = batches.get(batches.size() - 1).last();
    skip(readAt, batches.get(0).first());
    Acquisition acquisition = new Acquisition(ranges, batches, demand, budget, settings, nowMs);
    if (acquisition.takeAvailable(last) && free > 0 && end <= last) {
      end = acquisition.takeNew(end, last) + 1;
    }
    List<AcquiredRecords> acquired = acquisition.finish();
    for (AcquiredRecords each : acquired) {
      counters.acquired.add(each.lastOffset() - each.firstOffset() + 1);
      earliestDeadlineMs = Math.min(earliestDeadlineMs, nowMs + settings.lockDurationMs());
    }
    long startBefore = checkedStart;
    settle(nowMs);
    if (start() > startBefore) {
      writeDueMs = Math.min(writeDueMs, nowMs);
    }
    return acquired;
  }

  /** The log has deleted the records below this offset. Locks and dead letters remain. */
  void logStartsAt(long offset, long nowMs) {
    long startBefore = start();
    if (offset > startBefore) {
      logStart = Math.max(logStart, offset);
      skip(startBefore, offset);
      settle(nowMs);
      writeDueMs = start() > startBefore ? nowMs : writeDueMs;
    }
  }

  /** The log has no records from {@code from} to below {@code to}. */
  private void skip(long from, long to) {
    if (from >= to) {
      return;
    }
    check(from <= end, "offsets are skipped in order", from);
    Collection<Range> missing = ranges.isolate(from, to - 1);
    missing.removeIf(range -> range.unit == null);
    for (Range range : missing) {
      if (range.state == State.AVAILABLE) {
        range.become(State.ARCHIVED);
      }
    }
    end = Math.max(end, to);
  }

  // ---- Acknowledging

  /**
   * Begins the acknowledgements of one request: all of them, or none.
   *
   * @param all {@linkplain Acknowledgement#areValid valid} ones
   * @return whether they wait for the next write
   * @throws ApiException with Kafka's error
   */
  boolean acknowledge(String member, List<Acknowledgement> all, long nowMs) {
    long allowed = ranges.size() + Math.min(spareRanges, MAX_RANGES - ranges.size());
    long maxRanges = Math.max(FREE_RANGES, allowed);
    List<Range> begun = new ArrayList<>();
    try {
      for (Acknowledgement each : all) {
        if (each.last() >= start()) {
          acknowledge(member, each, maxRanges, begun, nowMs);
        }
      }
    } catch (ApiException rejected) {
      begun.forEach(this::rollBack);
      settle(nowMs);
      throw rejected;
    }
    writeDueMs = begun.isEmpty() ? writeDueMs : nowMs;
    return !begun.isEmpty();
  }

  private void acknowledge(
      String member, Acknowledgement ack, long maxRanges, List<Range> begun, long nowMs) {
    if (ranges.isEmpty()) {
      throw new InvalidRecordStateException("No records of the partition are acquired.");
    }
    if (ranges.at(ack.last()) == null) {
      throw new InvalidRequestException("Offset " + ack.last() + " was never delivered.");
    }
    for (long first = Math.max(ack.first(), start()); first <= ack.last(); ) {
      long last = ack.lastLike(first);
      if (ranges.size() >= maxRanges && (ranges.isInside(first) || ranges.isInside(last + 1))) {
        throw new InvalidRequestException(
            "The acknowledgements would split the records in flight into more than %d ranges."
                .formatted(maxRanges));
      }
      byte type = ack.typeAt(first);
      for (Range range : ranges.isolate(first, last)) {
        if (!range.isHeldBy(member)) {
          throw new InvalidRecordStateException(
              "Offset "
                  + range.first
                  + " is not acquired by this member. Its lock may have expired.");
        }
        if (type == Acknowledgement.RENEW) {
          renew(range, nowMs);
        } else {
          begin(range, type);
          begun.add(range);
        }
      }
      first = last + 1;
    }
  }

  private void renew(Range range, long nowMs) {
    if (!settings.allowsRenewal()) {
      throw new InvalidRecordStateException(
          "The group does not allow renewals: share.renew.acknowledge.enable is false.");
    }
    range.deadlineMs = nowMs + settings.lockDurationMs();
    earliestDeadlineMs = Math.min(earliestDeadlineMs, range.deadlineMs);
    counters.renewed.add(range.size());
  }

  /** Releases all that a member holds. Returns whether that waits for the next write. */
  boolean release(String member, long nowMs) {
    boolean holdsAny = false;
    for (Range range : ranges) {
      if (range.isHeldBy(member)) {
        begin(range, Acknowledgement.RELEASE);
        holdsAny = true;
        writeDueMs = nowMs;
      }
    }
    return holdsAny;
  }

  private void begin(Range range, byte type) {
    range.acknowledgement = type;
    range.nextWrite = Write.DUE;
    range.next =
        switch (type) {
          case Acknowledgement.ACCEPT -> State.ACKNOWLEDGED;
          case Acknowledgement.RELEASE -> afterFailure(range);
          case Acknowledgement.REJECT -> givenUp();
          default -> State.ARCHIVED;
        };
  }

  private void rollBack(Range range) {
    range.next = null;
    range.nextWrite = Write.NONE;
    earliestDeadlineMs = Math.min(earliestDeadlineMs, range.deadlineMs);
  }

  private State afterFailure(Range range) {
    return range.deliveryCount >= settings.deliveryCountLimit() ? givenUp() : State.AVAILABLE;
  }

  private State givenUp() {
    return settings.deadLetterTopic().isEmpty() ? State.ARCHIVED : State.ARCHIVING;
  }

  private void enter(Range range, State state, long nowMs) {
    check(!range.state.isFinished(), "a finished record never changes", range);
    range.become(state);
    mayHaveLetters |= state == State.ARCHIVING;
    if (state == State.AVAILABLE && settings.redeliveryDelayMs() > 0) {
      long doubled = settings.redeliveryDelayMs() << Math.min(range.deliveryCount - 1, 32);
      range.deadlineMs = nowMs + Math.min(doubled, settings.maxRedeliveryDelayMs());
      earliestDeadlineMs = Math.min(earliestDeadlineMs, range.deadlineMs);
    }
  }

  // ---- Time

  /** When {@link #expire} or {@link #takeWrite} may next have something to do. */
  long nextDeadlineMs() {
    return Math.min(earliestDeadlineMs, isWriting ? NEVER : writeDueMs);
  }

  /** Ends the locks and delays that are due. */
  void expire(long nowMs) {
    if (nowMs < earliestDeadlineMs) {
      return;
    }
    earliestDeadlineMs = NEVER;
    for (Range range : ranges) {
      if (range.next != null) {
        continue;
      }
      if (range.deadlineMs > nowMs) {
        earliestDeadlineMs = Math.min(earliestDeadlineMs, range.deadlineMs);
      } else if (range.state == State.AVAILABLE) {
        range.deadlineMs = NEVER;
      } else {
        range.acknowledgement = Acknowledgement.RELEASE;
        enter(range, afterFailure(range), nowMs);
        range.stateWrite = Write.DUE;
        writeDueMs = nowMs;
        counters.expired.add(range.size());
        counters.exhausted.add(range.state == State.AVAILABLE ? 0 : range.size());
      }
    }
    settle(nowMs);
  }

  // ---- Storing

  /**
   * All changes since the last write, without the epochs. One write is under way at a time, so they
   * arrive in order. As in Kafka, the start offset is the one before the changes.
   *
   * @return null if no write is due; otherwise {@link #written} must follow
   */
  PartitionData takeWrite(long nowMs) {
    if (isWriting || nowMs < writeDueMs) {
      return null;
    }
    isWriting = true;
    writeDueMs = NEVER;
    List<StateBatch> batches = new ArrayList<>();
    long finished = 0;
    for (Range range : ranges) {
      State state = range.next != null ? range.next : range.state;
      finished += state.isFinished() ? range.size() : 0;
      if (range.isStored()) {
        continue;
      }
      range.stateWrite = range.stateWrite == Write.NONE ? Write.NONE : Write.SENT;
      range.nextWrite = range.next == null ? Write.NONE : Write.SENT;
      // Acquisitions are not stored, so this is the failed delivery before the current one.
      boolean isAcquired = state == State.ACQUIRED;
      batches.add(
          new StateBatch()
              .setFirstOffset(range.first)
              .setLastOffset(range.last)
              .setDeliveryState((isAcquired ? State.AVAILABLE : state).code())
              .setDeliveryCount((short) (range.deliveryCount - (isAcquired ? 1 : 0))));
    }
    return new PartitionData()
        .setStartOffset(start())
        .setDeliveryCompleteCount((int) Math.min(finished, Integer.MAX_VALUE))
        .setStateBatches(batches);
  }

  void written(boolean isStored, long nowMs) {
    check(isWriting, "a write ends once", start());
    isWriting = false;
    for (Range range : ranges) {
      if (range.stateWrite == Write.SENT) {
        range.stateWrite = isStored ? Write.NONE : Write.DUE;
      }
      if (range.nextWrite == Write.SENT && isStored) {
        commit(range, nowMs);
      } else if (range.nextWrite == Write.SENT) {
        rollBack(range);
      }
    }
    writeDueMs = isStored ? writeDueMs : Math.min(writeDueMs, nowMs + WRITE_BACKOFF_MS);
    settle(nowMs);
  }

  private void commit(Range range, long nowMs) {
    check(range.state == State.ACQUIRED, "only acquired records are acknowledged", range);
    enter(range, range.next, nowMs);
    range.next = null;
    range.nextWrite = Write.NONE;
    switch (range.acknowledgement) {
      case Acknowledgement.ACCEPT -> counters.accepted.add(range.size());
      case Acknowledgement.REJECT -> counters.rejected.add(range.size());
      case Acknowledgement.RELEASE -> {
        counters.released.add(range.size());
        counters.exhausted.add(range.state == State.AVAILABLE ? 0 : range.size());
      }
      default -> {}
    }
  }

  // ---- Dead letters

  /** The first records that are stored as waiting for their dead letters. */
  List<Letters> dueLetters(int maxRecords) {
    if (!mayHaveLetters) {
      return List.of();
    }
    mayHaveLetters = false;
    List<Letters> due = new ArrayList<>();
    long left = maxRecords;
    for (Range range : ranges) {
      mayHaveLetters |= range.state == State.ARCHIVING;
      if (range.state == State.ARCHIVING && range.isStored() && left > 0) {
        long count = Math.min(left, range.size());
        boolean isRejected = range.acknowledgement == Acknowledgement.REJECT;
        due.add(new Letters(range.first, range.first + count - 1, range.deliveryCount, isRejected));
        left -= count;
      }
    }
    return due;
  }

  /** Finishes those of the {@link #dueLetters} that are not above this offset. */
  void deadLettersWritten(List<Letters> due, long last, long nowMs) {
    for (Letters letters : due) {
      if (letters.first <= last) {
        for (Range range : ranges.isolate(letters.first, Math.min(last, letters.last))) {
          check(range.state == State.ARCHIVING, "a dead letter ends its wait once", range);
          enter(range, State.ARCHIVED, nowMs);
          range.stateWrite = Write.DUE;
          writeDueMs = nowMs;
        }
      }
    }
  }

  // ---- Views

  /** Whether loading the stored state again would lose only locks. */
  boolean isAtRest() {
    return !isWriting && writeDueMs == NEVER && !hasWaitingRecords();
  }

  boolean hasLocks() {
    for (Range range : ranges) {
      if (range.state == State.ACQUIRED) {
        return true;
      }
    }
    return false;
  }

  /** Whether any record is stored as released or rejected, and waits for a delay or its letter. */
  boolean hasWaitingRecords() {
    for (Range range : ranges) {
      if (range.isStored() && (range.isDelayed() || range.state == State.ARCHIVING)) {
        return true;
      }
    }
    return false;
  }

  /** How long the window has been full without moving; -1 if it is not full. */
  long blockedMs(long nowMs) {
    return freeLocks() > 0 ? -1 : nowMs - movedMs;
  }

  /** The unfinished records by offset. */
  List<ShareWindow.Range> unfinished(long nowMs) {
    List<ShareWindow.Range> view = new ArrayList<>();
    for (Range range : ranges) {
      if (!range.state.isFinished()) {
        ShareWindow.State state =
            switch (range.state) {
              case ACQUIRED -> ShareWindow.State.ACQUIRED;
              case ARCHIVING -> ShareWindow.State.ARCHIVING;
              default ->
                  range.isDelayed() ? ShareWindow.State.DELAYED : ShareWindow.State.AVAILABLE;
            };
        long remainingMs = range.deadlineMs == NEVER ? -1 : Math.max(0, range.deadlineMs - nowMs);
        view.add(
            new ShareWindow.Range(
                range.first, range.last, state, range.deliveryCount, range.member, remainingMs));
      }
    }
    return view;
  }

  // ---- Invariants

  /** Moves the start offset, and checks the invariants. */
  private void settle(long nowMs) {
    ranges.compact();
    check(start() >= checkedStart, "the start offset never decreases", start());
    check(end >= checkedEnd, "the end offset never decreases", end);
    movedMs = start() == checkedStart && end == checkedEnd ? movedMs : nowMs;
    checkedStart = start();
    checkedEnd = end;
    long next = checkedStart;
    for (Range range : ranges) {
      boolean isAcquired = range.state == State.ACQUIRED;
      check(range.first >= next && range.last < end, "ranges are in order", range);
      check(isAcquired == (range.member != null), "acquired records have an owner", range);
      check(isAcquired || range.next == null, "only acquired records are acknowledged", range);
      check(!isAcquired || range.deadlineMs != NEVER, "every lock expires", range);
      check(
          range.next != null || range.deadlineMs >= earliestDeadlineMs,
          "no deadline is missed",
          range);
      next = range.last + 1;
    }
  }

  static void check(boolean holds, String invariant, Range range) {
    check(holds, invariant, range.first);
  }

  private static void check(boolean holds, String invariant, long offset) {
    if (!holds) {
      throw new IllegalStateException("Invariant violated at offset " + offset + ": " + invariant);
    }
  }
}
