package io.tidelog.storage.segment;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/**
 * A sealed segment that is being written to replace others. Its files have the suffix {@code
 * .cleaned} until {@link SegmentSwap} puts them in service. Not thread-safe.
 */
public final class SegmentDraft implements Closeable {
  private final Segment.Setting setting;
  private final SegmentSwap swap;
  private final long baseOffset;
  private final DiskFile log;
  private final SegmentIndexes indexes;
  private final TxnIndex aborted;
  private int sizeBytes;

  private SegmentDraft(Segment.Setting setting, SegmentSwap swap, DiskFile log) throws IOException {
    this.setting = setting;
    this.swap = swap;
    this.baseOffset = swap.baseOffset();
    this.log = log;
    this.indexes = SegmentIndexes.createDraft(setting, baseOffset, log, SegmentFiles.CLEANED);
    this.aborted = new TxnIndex(setting.disk(), swap.draft(SegmentFiles.TXN_INDEX));
    aborted.expectSum(0);
  }

  /** Creates an empty draft, and deletes what an earlier attempt may have left. */
  public static SegmentDraft create(Segment.Setting setting, long baseOffset) throws IOException {
    Disk disk = setting.disk();
    SegmentSwap swap = new SegmentSwap(disk, setting.directory(), baseOffset);
    swap.undo();
    DiskFile log = disk.create(swap.draft(SegmentFiles.LOG));
    try {
      return new SegmentDraft(setting, swap, log);
    } catch (IOException e) {
      log.close();
      swap.undo();
      throw e;
    }
  }

  public long baseOffset() {
    return baseOffset;
  }

  /** Bytes of the log so far. */
  public int sizeBytes() {
    return sizeBytes;
  }

  /**
   * Appends whole batches that have their final offsets.
   *
   * @throws IOException if they cannot be written, or the log would have more than 2^31-1 bytes
   */
  public void append(ByteBuffer batches) throws IOException {
    int bytes = batches.remaining();
    if (bytes > Integer.MAX_VALUE - sizeBytes) {
      throw new IOException(
          "%s would exceed 2147483647 bytes; lower segment.bytes".formatted(path()));
    }
    log.write(batches.duplicate(), sizeBytes);
    for (int at = batches.position(); at < batches.limit(); ) {
      RecordBatch batch = RecordBatch.at(batches, at);
      indexes.add(batch, sizeBytes + at - batches.position());
      at += batch.sizeBytes();
    }
    sizeBytes += bytes;
  }

  /**
   * Makes the contents durable, but not the names, and sets the {@code .log}'s modification time.
   */
  public void complete(List<AbortedTransaction> abortedHere, long modifiedMs) throws IOException {
    for (AbortedTransaction transaction : abortedHere) {
      aborted.append(transaction);
    }
    indexes.seal();
    indexes.sync();
    aborted.sync();
    setting.disk().setModifiedMs(path(), modifiedMs);
    log.sync();
    log.close();
  }

  /** Opens the new segment, once the swap has given the files their names. */
  public Segment open(Segment.Setting inService) throws IOException {
    indexes.writeSummary(sizeBytes, aborted.rightSum());
    Segment segment = Segment.open(inService, baseOffset);
    if (segment.aborted().entries() == aborted.entries()) {
      segment.aborted().checked();
    }
    return segment;
  }

  /** The swap that puts the draft in service. */
  public SegmentSwap swap() {
    return swap;
  }

  private Path path() {
    return swap.draft(SegmentFiles.LOG);
  }

  /** Closes the {@code .log} without deleting any file. */
  @Override
  public void close() throws IOException {
    log.close();
  }
}
