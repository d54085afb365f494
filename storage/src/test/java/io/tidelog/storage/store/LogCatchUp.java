package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * A consumer of cold records that reads a log with a broker's calls, while operations change the
 * log in the middle of its read-ahead. It must get exactly the model's records, and the read-ahead
 * must report no corruption.
 */
final class LogCatchUp {
  private static final int COLD_AFTER_MS = 2000;
  private static final int AHEAD_BYTES = 5000;

  /** No read-ahead overlaps these, because they stop the store. */
  private static final Set<LogOp.What> RESTARTS =
      EnumSet.of(
          LogOp.What.DAMAGE_INDEX,
          LogOp.What.DAMAGE_TXN_INDEX,
          LogOp.What.DAMAGE_SNAPSHOT,
          LogOp.What.DAMAGE_CHECKPOINT,
          LogOp.What.DAMAGE_LOG,
          LogOp.What.REOPEN,
          LogOp.What.CRASH);

  private final LogAndModel both;
  private final Set<LogOp.What> overlapped;
  private boolean isDone;
  private int earlierEvents;

  /** Adds to {@code overlapped} each kind of operation that ran during a read-ahead. */
  LogCatchUp(LogAndModel both, Set<LogOp.What> overlapped) {
    this.both = both;
    this.overlapped = overlapped;
  }

  /** Runs the operation during a read-ahead if the log is long enough for one, or else after it. */
  void around(LogOp operation) throws Exception {
    if (RESTARTS.contains(operation.what())) {
      operation.doTo(both);
      return;
    }
    if (operation.what() == LogOp.What.TRUNCATE) {
      both.reopen(); // Otherwise all CRCs are checked already, and the read-ahead checks none.
    }
    both.background(COLD_AFTER_MS);
    PartitionLog log = both.log();
    int maxBytes = operation.b() % 200;
    long offset = fetch(log.view().start(), maxBytes);
    fetch(offset, maxBytes);
    isDone = false;
    LogSlice slice = log.read(offset, maxBytes, ReadUpTo.LOG_END);
    try {
      log.readAhead(slice, offset, AHEAD_BYTES, () -> runOnce(operation));
    } finally {
      slice.release();
    }
    if (isDone) {
      List<String> events = both.lab().events;
      assertThat(events.subList(earlierEvents, events.size())).allMatch(both.harm()::mayTell);
    } else {
      operation.doTo(both);
    }
    readToEnd(maxBytes);
  }

  /** The read-ahead has chosen its segment and its end by now. Returns false, so it goes on. */
  private boolean runOnce(LogOp operation) {
    if (!isDone) {
      isDone = true;
      overlapped.add(operation.what());
      try {
        operation.doTo(both);
        // After a truncation, these put other bytes where the read-ahead expects its batches.
        for (int i = 0; i < (operation.what() == LogOp.What.TRUNCATE ? 10 : 0); i++) {
          new LogOp(LogOp.What.APPEND, operation.a() + i, operation.b() + i).doTo(both);
        }
        earlierEvents = both.lab().events.size();
      } catch (Exception e) {
        throw new AssertionError(operation + " failed during a read-ahead", e);
      }
    }
    return false;
  }

  private void readToEnd(int maxBytes) throws IOException {
    long offset = both.log().view().start();
    for (long next = fetch(offset, maxBytes); next > offset; next = fetch(offset, maxBytes)) {
      offset = next;
    }
  }

  /** Returns the offset to fetch next. */
  private long fetch(long offset, int maxBytes) throws IOException {
    PartitionLog log = both.log();
    LogSlice slice;
    try {
      slice = log.tryRead(offset, maxBytes, ReadUpTo.LOG_END);
    } catch (WouldBlockException cold) {
      slice = log.read(offset, maxBytes, ReadUpTo.LOG_END);
      log.load(slice, offset, 0);
    }
    return both.reading().agrees(offset, Lab.take(slice));
  }
}
