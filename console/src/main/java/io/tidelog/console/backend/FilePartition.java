package io.tidelog.console.backend;

import io.tidelog.disk.Disk;
import io.tidelog.http.HttpException;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ProducerState;
import io.tidelog.storage.readonly.BatchCursor;
import io.tidelog.storage.readonly.Outcome.Aborted;
import io.tidelog.storage.readonly.Outcome.Committed;
import io.tidelog.storage.readonly.Outcome.Open;
import io.tidelog.storage.readonly.Outcomes;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** A partition's files as they were when it was first read. Nothing is opened for writing. */
final class FilePartition implements PartitionData {
  private final Disk disk;
  private final TopicPartition id;
  private final Path directory;
  private final KnownState checkpoints;
  private final LogSettings settings;
  private final boolean mayHaveGaps;
  private PartitionDirectory snapshot;

  /** Null until it is needed, and empty if the directory has no segment. */
  private Optional<ReadOnlyPartition> reader;

  private Outcomes outcomes;

  /**
   * @param mayHaveGaps whether compaction can explain a gap between segments
   */
  FilePartition(
      Disk disk,
      TopicPartition id,
      Path directory,
      KnownState checkpoints,
      LogSettings settings,
      boolean mayHaveGaps) {
    this.mayHaveGaps = mayHaveGaps;
    this.disk = disk;
    this.id = id;
    this.directory = directory;
    this.checkpoints = checkpoints;
    this.settings = settings;
  }

  /** Names and sizes, for which no file is opened. */
  private synchronized PartitionDirectory names() throws IOException {
    if (snapshot == null) {
      snapshot = PartitionDirectory.snapshot(disk, directory);
    }
    return snapshot;
  }

  @Override
  public synchronized Optional<ReadOnlyPartition> files() throws IOException {
    if (reader == null) {
      reader = ReadOnlyPartition.list(disk, directory, id, checkpoints);
      outcomes = reader.map(Outcomes::new).orElse(null);
    }
    return reader;
  }

  @Override
  public synchronized void listAgain() {
    reader = null;
  }

  private interface Question<T> {
    T to(ReadOnlyPartition files) throws IOException;
  }

  private <T> T ask(Question<T> question, T withoutSegment) throws IOException {
    try {
      Optional<ReadOnlyPartition> files = files();
      return files.isPresent() ? question.to(files.get()) : withoutSegment;
    } catch (NoSuchFileException | TruncatedFileException changed) {
      listAgain();
      throw HttpException.unavailable(
          "A segment of %s was deleted or replaced while the console read it. Try again."
              .formatted(id));
    }
  }

  @Override
  public TopicPartition id() {
    return id;
  }

  @Override
  public Disk disk() {
    return disk;
  }

  @Override
  public Path directory() {
    return directory;
  }

  @Override
  public Optional<PartitionLog> log() {
    return Optional.empty();
  }

  @Override
  public LogSettings settings() {
    return settings;
  }

  @Override
  public LogView.Offsets offsets() throws IOException {
    long start = startOffset();
    long end = endOffset();
    return new LogView.Offsets(start, ask(files -> files.lastStableOffsetUpTo(end), end), end, end);
  }

  @Override
  public long startOffset() throws IOException {
    return ask(files -> files.beginning(settings::compactsOnly), Math.max(0, checkpoints.start()));
  }

  @Override
  public long endOffset() throws IOException {
    return ask(ReadOnlyPartition::endOffset, startOffset());
  }

  @Override
  public long readLimit() throws IOException {
    return endOffset() + (ask(files -> files.tornTail().isPresent(), false) ? 1 : 0);
  }

  @Override
  public long sizeBytes() throws IOException {
    return names().logBytes();
  }

  @Override
  public int segmentCount() throws IOException {
    return names().logs().size();
  }

  @Override
  public Chunk read(long offset, int maxBytes) throws IOException {
    return ask(files -> read(files, offset, maxBytes), Chunk.END);
  }

  private Chunk read(ReadOnlyPartition files, long offset, int maxBytes) throws IOException {
    if (offset < files.startOffset() && offset >= startOffset()) {
      return Chunk.Unreadable.missing(offset, files.startOffset());
    }
    BatchCursor cursor = new BatchCursor(files, offset);
    Copies copies = new Copies(maxBytes);
    try {
      while (copies.chunk.equals(Chunk.END) && cursor.offset() < files.endOffset()) {
        long from = cursor.offset();
        cursor.walk(SoundWalk.Trust.NONE, copies);
        if (copies.chunk.equals(Chunk.END) && files.isLoss(from, cursor.offset(), mayHaveGaps)) {
          return Chunk.Unreadable.missing(from, cursor.offset());
        }
      }
    } catch (LostOffsetsException lost) {
      return copies.chunk.equals(Chunk.END) ? unreadable(files, lost.stretch()) : copies.chunk;
    }
    Optional<DamagedStretch> torn = files.tornTail();
    return copies.chunk.equals(Chunk.END) && torn.isPresent() && offset <= files.endOffset()
        ? unreadable(files, torn.get().endingAt(files.endOffset() + 1))
        : copies.chunk;
  }

  /** Collects the batches of one read. */
  private static final class Copies implements BatchCursor.Walker {
    private final List<RecordBatch> batches = new ArrayList<>();
    private Chunk chunk = Chunk.END;
    private long leftBytes;

    Copies(int maxBytes) {
      this.leftBytes = maxBytes;
    }

    @Override
    public boolean visit(SoundWalk walk) throws IOException {
      int sizeBytes = walk.batch().sizeBytes();
      if (batches.isEmpty() && sizeBytes > MAX_BATCH_BYTES) {
        chunk = Chunk.Unreadable.tooLarge(walk.batch());
        return false;
      }
      if (batches.isEmpty() || sizeBytes <= leftBytes) {
        batches.add(copy(walk.soundBatch(), sizeBytes));
        chunk = new Chunk.Batches(batches);
      }
      leftBytes -= sizeBytes;
      return leftBytes > 0;
    }
  }

  private static RecordBatch copy(RecordBatch batch, int sizeBytes) {
    return RecordBatch.at(
        ByteBuffer.allocate(sizeBytes).put(0, batch.buffer(), batch.position(), sizeBytes), 0);
  }

  private static Chunk unreadable(ReadOnlyPartition files, DamagedStretch range)
      throws IOException {
    Chunk.Unreadable lost = Chunk.Unreadable.of(range, range.part().endOffset());
    return files.segmentOf(lost.offset()).isLegacyAt(range.part().from())
        ? new Chunk.Unreadable(
            lost.offset(),
            lost.nextOffset(),
            false,
            "messages in format 0 or 1, which `tidelog dump` prints",
            lost.segment(),
            lost.position())
        : lost;
  }

  @Override
  public Optional<RecordBatch> header(long offset) throws IOException {
    return ask(files -> header(files, offset), Optional.empty());
  }

  private static Optional<RecordBatch> header(ReadOnlyPartition files, long offset)
      throws IOException {
    List<RecordBatch> found = new ArrayList<>(1);
    try {
      new BatchCursor(files, offset)
          .walk(
              SoundWalk.Trust.ALL,
              walk -> !found.add(copy(walk.batch(), RecordBatch.HEADER_BYTES)));
    } catch (LostOffsetsException reportedByRead) {
      return Optional.empty();
    }
    return found.stream().findFirst();
  }

  @Override
  public long offsetAtTime(long timestampMs) throws IOException {
    try {
      long found =
          ask(files -> files.gapOrBatchAtOrAfter(timestampMs, files.startOffset()), endOffset());
      return recordAtTime(timestampMs, Math.max(startOffset(), found));
    } catch (LostOffsetsException lost) {
      return lost.stretch().part().firstOffset();
    }
  }

  @Override
  public long endAtTime(long timestampMs) throws IOException {
    return recordAtTime(timestampMs, ask(files -> batchAtTime(files, timestampMs), endOffset()));
  }

  /** Passes corrupt ranges and missing segments. */
  private static long batchAtTime(ReadOnlyPartition files, long timestampMs) throws IOException {
    for (long from = files.startOffset(); ; ) {
      try {
        return files.batchAtOrAfter(timestampMs, from);
      } catch (LostOffsetsException lost) {
        from = lost.stretch().part().endOffset();
      }
    }
  }

  /** Searches the batch that holds {@code from}. Returns {@code from} if it is unreadable. */
  private long recordAtTime(long timestampMs, long from) throws IOException {
    if (!(read(from, 1) instanceof Chunk.Batches read) || read.batches().isEmpty()) {
      return from;
    }
    RecordBatch batch = read.batches().get(0);
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordCursor records = new RecordCursor(codecs);
      records.open(batch, UNPACK_LIMITS);
      while (records.next()) {
        if (records.offset() >= from && records.timestamp() >= timestampMs) {
          return records.offset();
        }
      }
      return batch.nextOffset();
    } catch (InvalidBatchException unreadable) {
      return from;
    }
  }

  @Override
  public synchronized Outcome outcome(RecordBatch batch) throws IOException {
    return ask(files -> outcome(outcomes.of(batch)), Outcome.UNKNOWN);
  }

  @Override
  public synchronized boolean isServed(RecordBatch batch) throws IOException {
    return ask(files -> outcomes.of(batch).isServed(), false);
  }

  private static Outcome outcome(io.tidelog.storage.readonly.Outcome found) {
    if (found instanceof Committed) {
      return Outcome.COMMITTED;
    } else if (found instanceof Aborted) {
      return Outcome.ABORTED;
    }
    return found instanceof Open ? Outcome.OPEN : Outcome.UNKNOWN;
  }

  @Override
  public List<OpenTransaction> openTransactions() throws IOException {
    return ask(ReadOnlyPartition::openTransactions, List.<ProducerState>of()).stream()
        .map(state ->
            new OpenTransaction(
                state.producerId(),
                state.epoch(),
                state.transactionStart().getAsLong(),
                state.lastTimestampMs()))
        .toList();
  }
}
