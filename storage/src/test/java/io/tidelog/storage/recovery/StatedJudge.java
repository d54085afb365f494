package io.tidelog.storage.recovery;

import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.recovery.StatedDirectory.Stated;
import io.tidelog.storage.recovery.StatedDirectory.Stop;
import io.tidelog.storage.store.Lab;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * Judges what a store serves of a harmed {@link StatedDirectory}: no records that were not written,
 * no deleted ones, all that its logs hold; no offset again, and no record gone from the disk.
 */
final class StatedJudge {
  /** No harm moves a log's end further, though a number may say so. */
  private static final long FAR = 1000;

  private static final int MAX_BYTES = 4096;

  private final long durable;
  private final boolean isAfterCleanStop;
  private final Map<Stated, Doubt> doubts = new EnumMap<>(Stated.class);
  private boolean hasSeenDoubt;

  /**
   * What nobody can tell of a partition, as two possible offsets contradict each other.
   *
   * @param shownFrom records from there on may be shown again, though deleted
   * @param hiddenBelow records below may be hidden: Kafka's epochs are ahead after a crash
   */
  private record Doubt(long shownFrom, long hiddenBelow) {}

  /**
   * @param harmed as nobody has started on it yet
   */
  StatedJudge(SimDisk harmed, Stop stop) throws IOException {
    this.isAfterCleanStop = stop == Stop.CLEAN;
    this.durable = stop == Stop.LATER_CRASH ? StatedDirectory.EARLIER : StatedDirectory.RECORDS;
    for (Stated which : Stated.values()) {
      try {
        List<EpochEntry> epochs = new LeaderEpochCheckpoint(harmed, which.folder()).read();
        long saved =
            new OffsetCheckpoint(harmed, StatedDirectory.DATA, Kind.LOG_START)
                .read()
                .getOrDefault(which.partition(), 0L);
        long begin = epochs.isEmpty() ? saved : epochs.get(0).startOffset();
        if (begin != saved && Math.max(begin, saved) <= which.end) {
          long low = Math.min(which.start, Math.min(begin, saved));
          boolean isAhead = stop != Stop.CLEAN && begin > saved;
          doubts.put(which, new Doubt(low, isAhead ? begin : 0));
        }
      } catch (MalformedFileException readable) {
        // the other one tells
      }
    }
  }

  /** Whether deleted records were served, or others hidden, where nobody could tell. */
  boolean hasSeenDoubt() {
    return hasSeenDoubt;
  }

  /** Starts a store, lists what is wrong, and adds what it tells. */
  List<String> faults(SimDisk disk, List<String> said) throws IOException {
    List<String> faults = new ArrayList<>();
    Map<Stated, String> before = StatedDirectory.logsOn(disk);
    try (StatedStore opened = StatedStore.open(disk)) {
      opened.letTimePass();
      said.addAll(opened.said());
      Map<Stated, String> after = StatedDirectory.logsOn(disk);
      for (Stated each : Stated.values()) {
        PartitionLog log = opened.log(each);
        if (log.isClosed() && isAfterCleanStop && doubts.containsKey(each)) {
          hasSeenDoubt = true; // not served, and nothing of it is lost
        } else if (log.isClosed() || log.view().end() > FAR) {
          faults.add(each + (log.isClosed() ? " is not served" : " ends at " + log.view().end()));
        } else {
          lookAt(log, each, before.get(each), faults);
        }
        for (long offset = each.start; offset < each.end; offset++) {
          if (holds(before.get(each), offset) && !holds(after.get(each), offset)) {
            faults.add("%s %d is on the disk no more".formatted(each, offset));
          }
        }
      }
    } catch (MalformedFileException refused) { // its sentence names the file
      said.add("REFUSED " + refused.getMessage());
    }
    return faults;
  }

  private static boolean holds(String logs, long offset) {
    return logs.contains(StatedDirectory.value(offset));
  }

  private void lookAt(PartitionLog log, Stated which, String held, List<String> faults)
      throws IOException {
    Doubt doubt = doubts.getOrDefault(which, new Doubt(which.start, 0));
    TreeSet<Long> served = new TreeSet<>();
    for (Lab.Entry entry : Lab.entries(log, MAX_BYTES)) {
      served.add(entry.offset());
      if (entry.offset() < doubt.shownFrom()
          || !entry.value().equals(StatedDirectory.value(entry.offset()))) {
        faults.add(which + " serves " + entry);
      }
    }
    hasSeenDoubt |= !served.isEmpty() && served.first() < which.start;
    boolean isWhole = true;
    for (long offset = which.start; offset < which.end; offset++) {
      isWhole &= holds(held, offset);
      if (holds(held, offset) && !served.contains(offset)) {
        hasSeenDoubt = true;
        // after a crash a log ends where something is missing that was not on disk for sure
        if (offset >= doubt.hiddenBelow() && (isWhole || offset < durable)) {
          faults.add("%s hides %d".formatted(which, offset));
        }
      }
    }
    long end = log.view().end();
    long next = Lab.append(log, SimClock.START_MS, "next").baseOffset();
    if (end < Math.min(which.end, durable) || next != end) {
      faults.add("%s ends at %d and goes on at %d".formatted(which, end, next));
    }
  }
}
