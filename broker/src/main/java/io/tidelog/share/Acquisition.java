package io.tidelog.share;

import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.share.Range.State;
import io.tidelog.share.Range.Unit;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;

/**
 * Chooses the records that one fetch acquires from the batches that it has read. Consumers can see
 * these rules, so they are Kafka's.
 */
final class Acquisition {
  private final Ranges ranges;
  private final List<Batch> batches;
  private final Demand demand;
  private final int deliveryLimit;
  private final long deadlineMs;
  private final List<AcquiredRecords> acquired = new ArrayList<>();
  private long budget;

  /**
   * @param budget the number of records after which it begins no further unit
   */
  Acquisition(
      Ranges ranges,
      List<Batch> batches,
      Demand demand,
      long budget,
      ShareGroupSettings settings,
      long nowMs) {
    this.ranges = ranges;
    this.batches = batches;
    this.demand = demand;
    this.budget = budget;
    this.deliveryLimit = settings.deliveryCountLimit();
    this.deadlineMs = nowMs + settings.lockDurationMs();
  }

  /** Acquires available records up to this offset. Returns whether it may take more. */
  boolean takeAvailable(long last) {
    long offset = batches.get(0).first();
    for (Range range = nextAcquirable(offset, last);
        range != null && budget > 0;
        range = nextAcquirable(offset, last)) {
      long first = Math.max(offset, range.first);
      long unitLast = Math.min(last, range.unit == null ? range.last : range.unit.last());
      if (range.unit == null) {
        long taken = lastOfNew(first, unitLast);
        ranges.isolate(first, taken).clear();
        addNew(first, taken);
      } else if (!hasSuspects(first, unitLast)) {
        takeAgain(range.unit, first, unitLast);
      } else {
        if (acquired.isEmpty()) {
          takeAgain(range.unit, first, unitLast);
        }
        return false;
      }
      offset = unitLast + 1;
    }
    return budget > 0;
  }

  /** Acquires records that were never delivered. Returns the last offset that now has a range. */
  long takeNew(long first, long last) {
    long taken = lastOfNew(first, last);
    addNew(first, taken);
    return taken;
  }

  private Range nextAcquirable(long offset, long last) {
    Range range = ranges.from(offset);
    while (range != null && range.first <= last && !range.isAcquirable()) {
      range = ranges.from(range.last + 1);
    }
    return range == null || Math.max(offset, range.first) > last ? null : range;
  }

  /** Records that have failed this often may crash their consumer, so ever fewer come together. */
  private int suspectCount() {
    return Math.max(2, (deliveryLimit + 1) / 2);
  }

  private boolean hasSuspects(long first, long last) {
    for (Range range = nextAcquirable(first, last);
        range != null;
        range = nextAcquirable(range.last + 1, last)) {
      if (range.deliveryCount >= suspectCount()) {
        return true;
      }
    }
    return false;
  }

  private void takeAgain(Unit unit, long first, long last) {
    long taken = 0;
    long most = demand.isRecordLimit() ? budget : Long.MAX_VALUE;
    boolean isShrunk = false;
    for (Range range = nextAcquirable(first, last);
        range != null && taken < most;
        range = nextAcquirable(range.last + 1, last)) {
      if (deliveryLimit > 2 && range.deliveryCount == deliveryLimit - 1) {
        if (taken > 0) {
          break;
        }
        most = 1; // The last delivery of a record comes alone.
      } else if (range.deliveryCount >= suspectCount() && !isShrunk) {
        isShrunk = true;
        int halvings = Math.min(range.deliveryCount - suspectCount() + 1, Long.SIZE - 1);
        long share = Math.max(1, (unit.last() - unit.first() + 1) >> halvings);
        most = share > taken ? Math.min(most, share) : most;
      }
      long from = Math.max(first, range.first);
      long count = Math.min(Math.min(last, range.last) - from + 1, most - taken);
      range = ranges.isolate(from, from + count - 1).iterator().next();
      lock(range, taken > 0);
      taken += count;
    }
  }

  /** The budget, rounded up to the end of a batch. */
  private long lastOfNew(long first, long last) {
    long wanted = first + budget - 1;
    for (Batch batch : batches) {
      if (batch.first() <= wanted && wanted <= batch.last()) {
        return Math.min(last, batch.last());
      }
    }
    return Math.min(last, wanted);
  }

  private void addNew(long first, long last) {
    if (demand.isRecordLimit()) {
      long lastLocked = Math.min(last, first + budget - 1);
      addUnit(first, last);
      lock(ranges.isolate(first, lastLocked).iterator().next(), false);
      return;
    }
    long from = first;
    for (Batch batch : batches) {
      if (batch.first() <= last && batch.first() - from >= Math.max(1, demand.batchSize())) {
        lock(addUnit(from, batch.first() - 1), false);
        from = batch.first();
      }
    }
    lock(addUnit(from, last), false);
  }

  private Range addUnit(long first, long last) {
    Range range = new Range(first, last, State.AVAILABLE, 0, new Unit(first, last));
    ranges.add(range);
    return range;
  }

  private void lock(Range range, boolean mayExtend) {
    InFlightRecords.check(range.isAcquirable(), "only available records are acquired", range);
    range.state = State.ACQUIRED;
    range.deliveryCount = Math.min(range.deliveryCount + 1, Short.MAX_VALUE);
    range.member = demand.member();
    range.deadlineMs = deadlineMs;
    budget -= range.size();
    AcquiredRecords previous = mayExtend ? acquired.get(acquired.size() - 1) : null;
    if (previous != null
        && previous.lastOffset() + 1 == range.first
        && previous.deliveryCount() == range.deliveryCount) {
      previous.setLastOffset(range.last);
    } else {
      acquired.add(records(range.first, range.last, (short) range.deliveryCount));
    }
  }

  /** Archives the aborted records among those that were acquired, and returns the others. */
  List<AcquiredRecords> finish() {
    List<AcquiredRecords> kept = new ArrayList<>(acquired.size());
    int index = 0;
    for (AcquiredRecords each : acquired) {
      long from = each.firstOffset();
      while (index > 0 && batches.get(index - 1).last() >= from) {
        index--;
      }
      for (; index < batches.size() && batches.get(index).first() <= each.lastOffset(); index++) {
        Batch batch = batches.get(index);
        if (batch.isAborted() && batch.last() >= from) {
          if (batch.first() > from) {
            kept.add(records(from, batch.first() - 1, each.deliveryCount()));
          }
          long last = Math.min(batch.last(), each.lastOffset());
          ranges
              .isolate(Math.max(from, batch.first()), last)
              .forEach(range -> range.become(State.ARCHIVED));
          from = last + 1;
        }
      }
      if (from <= each.lastOffset()) {
        kept.add(each.setFirstOffset(from));
      }
    }
    return kept;
  }

  private static AcquiredRecords records(long first, long last, short deliveryCount) {
    return new AcquiredRecords()
        .setFirstOffset(first)
        .setLastOffset(last)
        .setDeliveryCount(deliveryCount);
  }
}
