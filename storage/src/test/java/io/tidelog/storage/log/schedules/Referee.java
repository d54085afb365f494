package io.tidelog.storage.log.schedules;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/** Judges one schedule. Every batch has one record. */
final class Referee {
  private final SimDisk disk;
  private final List<String> reports;
  private final PartitionLog log;
  private final Set<Step> begun = EnumSet.noneOf(Step.class);
  private final List<AssertionError> violations = new ArrayList<>();
  private long expectedEnd;
  private long checkedSyncedEnd;

  Referee(SimDisk disk, PartitionLog log, List<String> reports) {
    this.disk = disk;
    this.reports = reports;
    this.log = log;
    this.expectedEnd = log.view().end();
    this.checkedSyncedEnd = log.syncs().syncedEnd();
    // Only a call of the disk can make an early claim true, so this sees every such claim.
    disk.failWhen(call -> {
      Schedule.atomically(this::checkSynced);
      return false;
    });
  }

  void begin(Step step) {
    begun.add(step);
  }

  void appended() {
    expectedEnd++;
  }

  private boolean isTruncated() {
    return begun.contains(Step.TRUNCATE) || begun.contains(Step.TRUNCATE_SEGMENTS);
  }

  /** An error is clear if its type names something that another step has done. */
  void failed(Step step, Throwable error) {
    boolean hasLostOffsets = isTruncated() || begun.contains(Step.DELETE_OLDEST);
    boolean isClear =
        (error instanceof LogClosedException && begun.contains(Step.CLOSE))
            || (error instanceof OffsetOutOfRangeException && hasLostOffsets)
            || (error instanceof TruncatedFileException
                && isTruncated()
                && step == Step.SEND_NEWEST)
            || (error instanceof LogChangedException && hasLostOffsets && step == Step.COMPACT);
    if (!isClear) {
      violations.add(new AssertionError(step + " failed: " + error, error));
    }
  }

  void read(long offset, int sliceBytes, ByteBuffer bytes) {
    boolean isShort = bytes.remaining() < sliceBytes || sliceBytes == 0;
    require(!isShort || isTruncated(), "a read lacks published bytes");
    List<Long> offsets = offsetsIn(bytes);
    require(!bytes.hasRemaining(), "a read has a torn batch");
    require(
        offsets.equals(range(offset, offset + offsets.size())),
        "a read at offset " + offset + " has the offsets " + offsets);
  }

  void flushed(long endBefore) {
    require(
        isTruncated() || Math.min(log.recoveryPoint(), log.view().highWatermark()) >= endBefore,
        "a flush has missed an earlier append");
  }

  /** With fsync durability, the high watermark also claims that records are synced. */
  void checkSynced() {
    LogView view = log.view();
    long claimed =
        Math.max(view.highWatermark(), Math.max(log.syncs().syncedEnd(), log.recoveryPoint()));
    if (claimed > checkedSyncedEnd) {
      List<Long> durable = durableOffsets();
      require(
          durable.containsAll(range(firstKept(view), claimed)),
          "the offsets below " + claimed + " count as synced, but a power cut leaves " + durable);
    }
    checkedSyncedEnd = claimed;
  }

  /** Call it when all threads have ended. */
  void finish() throws IOException {
    throwFirstViolation();
    log.close();
    disk.close();
    LogView view = log.view();
    require(isTruncated() || view.end() == expectedEnd, "the end offset is " + view.end());
    List<Long> durable = durableOffsets();
    durable.removeIf(offset -> offset < firstKept(view));
    require(durable.equals(range(firstKept(view), view.end())), view + " has left " + durable);
    require(reports.isEmpty(), "a healthy log has reported " + reports);
    throwFirstViolation();
  }

  private void throwFirstViolation() {
    if (!violations.isEmpty()) {
      throw violations.get(0);
    }
  }

  private long firstKept(LogView view) {
    return Math.max(view.start(), begun.contains(Step.COMPACT) ? 1 : 0);
  }

  private List<Long> durableOffsets() {
    List<Long> offsets = new ArrayList<>();
    try (SimDisk image = disk.worstCrashImage()) {
      image.keepNoStacks();
      for (String name : image.list(log.directory()).stream().sorted().toList()) {
        if (name.endsWith(".log") || name.endsWith(".log.swap")) {
          offsets.addAll(offsetsIn(image.readFirst(log.directory().resolve(name), 1 << 20)));
        }
      }
    } catch (IOException e) {
      violations.add(new AssertionError("a power cut leaves no log", e));
    }
    return offsets;
  }

  /** Consumes the valid batches at the start of the buffer. */
  private static List<Long> offsetsIn(ByteBuffer bytes) {
    List<Long> offsets = new ArrayList<>();
    while (bytes.remaining() >= RecordBatch.HEADER_BYTES) {
      RecordBatch batch = RecordBatch.at(bytes.slice(), 0);
      if (!batch.isComplete() || batch.crc() != batch.computeCrc()) {
        break;
      }
      offsets.add(batch.baseOffset());
      bytes.position(bytes.position() + batch.sizeBytes());
    }
    return offsets;
  }

  private static List<Long> range(long from, long to) {
    return LongStream.range(from, to).boxed().toList();
  }

  /** It does not throw, because the log could catch that. */
  private void require(boolean holds, String violation) {
    if (!holds) {
      violations.add(new AssertionError(violation));
    }
  }
}
