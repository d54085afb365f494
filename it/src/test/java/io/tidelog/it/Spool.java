package io.tidelog.it;

import io.tidelog.library.Cursor;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogFullException;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;

/**
 * Passes numbered records through a log that has no size cap. Its reader pauses twice until the
 * disk is full. Arguments: the directory and the MiB.
 */
final class Spool {
  private static final int RECORD_BYTES = 64 << 10;

  private Spool() {}

  public static void main(String[] args) throws Exception {
    long records = (Long.parseLong(args[1]) << 20) / RECORD_BYTES;
    try (LogDirectory directory = LogDirectory.open(args[0])) {
      Log log = directory.log("spool", LogOptions.defaults().deleteWhenRead().fsync(false));
      Cursor cursor = log.cursor("reader");
      Semaphore full = new Semaphore(0);
      FutureTask<Long> reader = new FutureTask<>(() -> read(cursor, records, full));
      new Thread(reader).start();
      for (long next = 0; next < records && !reader.isDone(); ) {
        try {
          log.append(null, ByteBuffer.allocate(RECORD_BYTES).putLong(next).array());
          next++;
        } catch (LogFullException retried) {
          full.release();
          LockSupport.parkNanos(Duration.ofMillis(10).toNanos());
        }
      }
      System.out.println("read " + reader.get() + ", missed " + cursor.missed());
    }
  }

  private static long read(Cursor cursor, long records, Semaphore full) throws Exception {
    long next = 0;
    while (next < records) {
      for (LogRecord record : cursor.poll(100, Duration.ofSeconds(1))) {
        if (ByteBuffer.wrap(record.value()).getLong() != next) {
          throw new IllegalStateException("Expected record " + next + " at " + record.offset());
        }
        if (next == 0 || next == records / 2) {
          full.drainPermits();
          full.acquire();
        }
        next++;
      }
      cursor.commit();
    }
    return next;
  }
}
