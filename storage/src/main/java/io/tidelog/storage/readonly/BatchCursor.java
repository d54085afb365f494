package io.tidelog.storage.readonly;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** A position among the batches of a partition. It holds no file between calls. For one thread. */
@NullMarked
public final class BatchCursor {
  private final ReadOnlyPartition partition;
  private long offset;

  /** Where the last call ended, if it was inside a segment. That spares the next one a lookup. */
  private Optional<LogPart> rest = Optional.empty();

  /** Receives valid batches. */
  @FunctionalInterface
  public interface Visitor {
    /** Returns whether to go on. The batch is valid only during the call. */
    boolean visit(RecordBatch batch) throws IOException;
  }

  /** Receives a walk at each batch, and reads the batch's records only if it needs them. */
  @FunctionalInterface
  public interface Walker {
    /** Returns whether to go on. It must not advance the walk. */
    boolean visit(SoundWalk walk) throws IOException;
  }

  public BatchCursor(ReadOnlyPartition partition, long offset) {
    this.partition = partition;
    this.offset = offset;
  }

  /** All batches below it have been passed. */
  public long offset() {
    return offset;
  }

  public void seek(long next) {
    rest = next == offset ? rest : Optional.empty();
    offset = next;
  }

  /** Moves ahead to a part of the current segment. */
  void skipTo(LogPart part) {
    if (part.firstOffset() >= offset) {
      offset = part.firstOffset();
      rest = Optional.of(part);
    }
  }

  /**
   * Visits the next batches, at most up to the end of their segment.
   *
   * @throws LostOffsetsException at a corrupt range; the cursor stays before it
   */
  public void advance(Visitor visitor) throws IOException {
    walk(SoundWalk.Trust.NONE, walk -> visitor.visit(walk.soundBatch()));
  }

  /** Like {@link #advance}. A trusted batch gets no CRC check while it fits its neighbours. */
  public void walk(SoundWalk.Trust trust, Walker walker) throws IOException {
    ListedSegment segment = partition.segmentOf(offset);
    long end = Math.min(segment.endOffset(), partition.endOffset());
    try (DiskFile file = segment.open();
        WalkWindow window = WalkWindow.borrow()) {
      LogPart part = rest.orElseGet(() -> segment.restFrom(offset, file));
      List<DamagedStretch> corrupt = new ArrayList<>(0);
      SoundWalk walk = SoundWalk.in(window, file, new SoundWalk.Reading(part, trust, corrupt::add));
      rest = Optional.empty();
      while (offset < end) {
        boolean hasBatch = walk.next();
        requireNoLoss(corrupt, end);
        if (!hasBatch || walk.batch().baseOffset() >= end) {
          offset = end;
        } else if (walk.batch().nextOffset() > offset) {
          boolean goesOn = walker.visit(walk);
          offset = walk.batch().nextOffset();
          if (!goesOn && offset < end) {
            rest = Optional.of(new LogPart(walk.end(), part.to(), offset, part.endOffset()));
            return;
          }
        }
      }
    }
  }

  private void requireNoLoss(List<DamagedStretch> corrupt, long end) throws LostOffsetsException {
    for (DamagedStretch range : corrupt) {
      long to = Math.min(end, range.part().endOffset());
      if (to > Math.max(offset, range.part().firstOffset())) {
        throw new LostOffsetsException(range.endingAt(to));
      }
    }
    corrupt.clear();
  }
}
