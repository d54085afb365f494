package io.tidelog.storage.readonly;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.WalkWindow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Finds the last valid batch of a segment, from its last index entry on. */
@NullMarked
final class SegmentEnd extends LargeBatches {
  private final DiskFile file;
  private final LogPart part;
  private final long recoveryPoint;
  private final List<DamagedStretch> corrupt = new ArrayList<>();
  private boolean checksAll;
  private OptionalInt lastBatch = OptionalInt.empty();
  private long nextOffset;

  SegmentEnd(OpenedSegment opened, long recoveryPoint) throws IOException {
    this.file = opened.file();
    this.part = opened.restFrom(Long.MAX_VALUE);
    this.recoveryPoint = recoveryPoint;
    walk();
    // The batch before a plausible header was not checked.
    if (tail().isPresent() && headerAt(tail().get().part().from()).isPresent()) {
      checksAll = true;
      walk();
    }
  }

  private void walk() throws IOException {
    lastBatch = OptionalInt.empty();
    nextOffset = part.firstOffset();
    corrupt.clear();
    try (WalkWindow window = WalkWindow.borrow()) {
      SoundWalk walk = SoundWalk.in(window, file, new SoundWalk.Reading(part, this, corrupt::add));
      while (walk.next()) {
        lastBatch = OptionalInt.of(walk.position());
        nextOffset = walk.batch().nextOffset();
        corrupt.clear();
      }
    }
  }

  /** Where the last valid batch starts. */
  OptionalInt lastBatch() {
    return lastBatch;
  }

  /** The offset after the last valid batch. */
  long nextOffset() {
    return nextOffset;
  }

  /** The bytes after the last valid batch. */
  Optional<DamagedStretch> tail() {
    return corrupt.stream().findFirst();
  }

  /** The {@link #tail} with the offsets that its header claims, unless it is preallocated space. */
  Optional<DamagedStretch> tornBatch() throws IOException {
    if (tail().isEmpty() || hasZerosAt(tail().get().part().from())) {
      return Optional.empty();
    }
    LogPart torn = tail().get().part();
    long count = headerAt(torn.from()).map(header -> header.lastOffsetDelta() + 1L).orElse(0L);
    return Optional.of(tail().get().endingAt(torn.firstOffset() + Math.max(0, count)));
  }

  @Override
  public boolean covers(int position, RecordBatch header) {
    return !checksAll
        && super.covers(position, header)
        && header.sizeBytes() < part.to() - position;
  }

  /** With {@code log.preallocate}, Kafka's active segment ends in up to a gigabyte of zeros. */
  @Override
  public @Nullable DamagedStretch knownAt(int position) {
    try {
      boolean isRestUnused =
          nextOffset >= recoveryPoint
              && hasZerosAt(position + headerAt(position).map(RecordBatch::sizeBytes).orElse(0))
              && hasZerosAt(Math.max(position, part.to() - RecordBatch.HEADER_BYTES));
      return isRestUnused
          ? new DamagedStretch(
              file.path(), new LogPart(position, part.to(), nextOffset, LogPart.OPEN), "zeros")
          : null;
    } catch (IOException reportedByTheWalk) {
      return null;
    }
  }

  private Optional<RecordBatch> headerAt(int position) throws IOException {
    try {
      BatchWalk header = BatchWalk.oneHeader(file, position, part.to());
      return header.next() ? Optional.of(header.batch()) : Optional.empty();
    } catch (CorruptLogException notAHeader) {
      return Optional.empty();
    }
  }

  private boolean hasZerosAt(int position) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    file.read(header, position);
    return header.clear().equals(ByteBuffer.allocate(RecordBatch.HEADER_BYTES));
  }
}
