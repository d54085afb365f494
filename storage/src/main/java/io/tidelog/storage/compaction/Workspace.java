package io.tidelog.storage.compaction;

import io.tidelog.record.BatchRemains;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.segment.SegmentDraft;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;

/** The buffers and codecs that successive compaction runs reuse. For one thread at a time. */
public final class Workspace implements Closeable {
  private final Limits limits;
  private final KeyOffsets.Room room;
  private final KafkaCodecs codecs = KafkaCodecs.create();
  private final KeyOffsets keys = new KeyOffsets();
  private final RecordWalk records = new RecordWalk(codecs);
  private final KeyGroup group = new KeyGroup(records, keys);
  private final BatchRemains remains = new BatchRemains(codecs);
  private ByteBuffer output;

  /**
   * The memory limits of a workspace.
   *
   * @param keyBytes the size of the offset map
   * @param keyLoad the largest share of the map that is used
   * @param writeBytes the size of the write buffer
   */
  public record Limits(long keyBytes, double keyLoad, int writeBytes) {

    /**
     * Checks that the offset map is large enough for keys.
     *
     * @throws IllegalArgumentException if it is not
     */
    public void requireRoom() {
      new KeyOffsets.Room(keyBytes, keyLoad);
    }
  }

  private Workspace(Limits limits) {
    this.limits = limits;
    this.room = new KeyOffsets.Room(limits.keyBytes, limits.keyLoad);
  }

  /**
   * Creates an empty workspace, which allocates its buffers on first use.
   *
   * @throws IllegalArgumentException if the offset map is too small
   */
  public static Workspace create(Limits limits) {
    return new Workspace(limits);
  }

  /** The memory limits. */
  public Limits limits() {
    return limits;
  }

  KeyOffsets.Room room() {
    return room;
  }

  KeyOffsets keys() {
    return keys;
  }

  RecordWalk records() {
    return records;
  }

  KeyGroup group() {
    return group;
  }

  BatchRemains remains() {
    return remains;
  }

  /** Appends a batch to a segment through the write buffer. */
  void write(RecordBatch batch, SegmentDraft target) throws IOException {
    if (output == null) {
      output = ByteBuffer.allocateDirect(limits.writeBytes);
    }
    ByteBuffer bytes = batch.buffer().slice(batch.position(), batch.sizeBytes());
    if (bytes.remaining() > output.remaining()) {
      flush(target);
    }
    if (bytes.remaining() > output.remaining()) {
      target.append(bytes);
    } else {
      output.put(bytes);
    }
  }

  /** Writes the buffered batches. */
  void flush(SegmentDraft target) throws IOException {
    if (output != null && output.position() > 0) {
      target.append(output.flip());
      output.clear();
    }
  }

  /** Discards the buffered batches. */
  void discard() {
    if (output != null) {
      output.clear();
    }
  }

  /** Releases the buffers that are needed only during a run. */
  public void release() {
    keys.release();
    output = null;
  }

  @Override
  public void close() {
    release();
    codecs.close();
  }
}
