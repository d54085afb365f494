package io.tidelog.storage.journal;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskFullException;
import io.tidelog.disk.NotAFileException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalRound.Batches;
import io.tidelog.storage.journal.JournalRound.Place;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;

/**
 * Puts the batches of a journal back into their segments, before the logs are recovered. It can be
 * repeated until {@link #finish}, so a second crash does no harm.
 *
 * <p>It creates no file, leaves no hole, and overwrites no other valid batch. It writes equal bytes
 * again too, because their writeback may have failed. A missing segment is no damage here: the log
 * may have deleted it, and recovery compares the log with its {@link #journaledEnd}.
 */
@NullMarked
public final class JournalReplay {
  /** The journal's end of a log, if that cannot be read. */
  private static final long UNKNOWN_END = Long.MAX_VALUE;

  /** Entries are collected up to this size, so that a segment is opened once for many. */
  private static final int STEP_BYTES = 16 << 20;

  private final JournalFiles files;
  private final Disk disk;
  private final Optional<JournalContents> contents;
  private final Map<TopicPartition, Long> ends = new HashMap<>();
  private final SortedSet<TopicPartition> restored = new TreeSet<>();
  private final SortedMap<TopicPartition, String> conflicts = new TreeMap<>();
  private final Set<TopicPartition> withoutSegment = new HashSet<>();
  private final Set<Path> segments = new LinkedHashSet<>();
  private final Map<Place, List<Batches>> step = new LinkedHashMap<>();
  private int stepBytes;

  private enum Mode {
    LOOK,
    WRITE
  }

  private JournalReplay(JournalFiles files, Mode mode) throws IOException {
    this.files = files;
    this.disk = files.disk();
    this.contents = JournalContents.read(files);
    if (contents.isPresent()) {
      contents.get().forEachEntry(entry -> collect(entry, mode));
      applyStep(mode);
    }
  }

  /** Finds what a replay would do, and changes nothing. */
  public static JournalReplay look(JournalFiles files) throws IOException {
    return new JournalReplay(files, Mode.LOOK);
  }

  /** Writes and syncs the batches. The caller has locked the directory. */
  public static JournalReplay run(JournalFiles files, Platform platform, int threads)
      throws IOException {
    JournalReplay replay = new JournalReplay(files, Mode.WRITE);
    try (ParallelWork work =
        ParallelWork.start(platform, Math.min(threads, replay.segments.size()))) {
      for (Path segment : replay.segments) {
        work.add(() -> replay.sync(segment));
      }
    }
    return replay;
  }

  /** The same on the caller's thread. */
  public static JournalReplay run(JournalFiles files) throws IOException {
    JournalReplay replay = new JournalReplay(files, Mode.WRITE);
    for (Path segment : replay.segments) {
      replay.sync(segment);
    }
    return replay;
  }

  private void sync(Path segment) throws IOException {
    try (DiskFile file = disk.open(segment)) {
      file.sync();
    }
  }

  /** Whether the directory has a journal, or should have one. */
  public boolean hasJournal() {
    return contents.isPresent();
  }

  /** What is wrong, if the journal is corrupt, missing or foreign. Nothing is replayed then. */
  public Optional<String> damage() {
    return contents.flatMap(JournalContents::damage);
  }

  /** The logs whose segments lacked some of their batches. */
  public SortedSet<TopicPartition> restored() {
    return Collections.unmodifiableSortedSet(restored);
  }

  /** The logs whose entries do not fit their segments, each with the reason. */
  public SortedMap<TopicPartition, String> conflicts() {
    return Collections.unmodifiableSortedMap(conflicts);
  }

  /** Whether a log has entries for a segment that is gone. */
  public boolean lacksSegment(TopicPartition partition) {
    return withoutSegment.contains(partition);
  }

  /** Whether it has entries of a log that is gone, which was deleted or moved by hand. */
  public boolean lacksLog() {
    return withoutSegment.stream()
        .anyMatch(log -> !disk.exists(files.directory().resolve(log.folderName())));
  }

  /** The offset that a log has reached by its entries; 0 if it has none. */
  public long journaledEnd(TopicPartition partition) {
    return conflicts.containsKey(partition) ? UNKNOWN_END : ends.getOrDefault(partition, 0L);
  }

  /**
   * Ends the journal, after the logs have durably recorded their losses, and before they change.
   *
   * @param keptSuffix if present, the files stay, with this after their names
   */
  public void finish(Optional<String> keptSuffix) throws IOException {
    if (hasJournal() && keptSuffix.isPresent()) {
      files.setAside(keptSuffix.get());
    }
    files.end();
  }

  private void collect(Batches entry, Mode mode) throws IOException {
    step.computeIfAbsent(entry.place(), _ -> new ArrayList<>()).add(entry);
    stepBytes += entry.bytes().limit();
    if (stepBytes >= STEP_BYTES) {
      applyStep(mode);
    }
  }

  private void applyStep(Mode mode) throws IOException {
    for (Map.Entry<Place, List<Batches>> entries : step.entrySet()) {
      Place place = entries.getKey();
      ends.merge(place.partition(), entries.getValue().getLast().nextOffset(), Math::max);
      try {
        if (!conflicts.containsKey(place.partition())) {
          apply(place, entries.getValue(), mode);
        }
      } catch (NotAFileException | Conflict e) {
        conflicts.put(place.partition(), e.getMessage());
      }
    }
    step.clear();
    stepBytes = 0;
  }

  /** The files are not those for which the entries were written. */
  private static final class Conflict extends IOException {
    private static final long serialVersionUID = 1;

    Conflict(String message) {
      super(message);
    }
  }

  private void apply(Place place, List<Batches> entries, Mode mode) throws IOException {
    Path folder = files.directory().resolve(place.partition().folderName());
    Path segment = SegmentFiles.path(folder, place.baseOffset(), SegmentFiles.LOG);
    if (disk.exists(folder) && !disk.isDirectory(folder)) { // A link to an unmounted volume.
      throw new IOException(
          "%s is no directory, and the journal has its last records. Make it available again, or remove it to give them up"
              .formatted(folder));
    }
    if (!disk.exists(segment)) {
      withoutSegment.add(place.partition());
      return;
    }
    requireTopic(folder, place.topicId());
    try (DiskFile file = mode == Mode.WRITE ? disk.open(segment) : disk.openReadOnly(segment)) {
      for (Batches run : joined(entries)) {
        boolean isLacking =
            lacks(file, run, mode == Mode.LOOK && restored.contains(place.partition()));
        if (isLacking) {
          restored.add(place.partition());
        }
        if (mode == Mode.WRITE) {
          segments.add(segment);
          write(file, run, isLacking);
        }
      }
    }
  }

  private static void write(DiskFile file, Batches run, boolean isLacking) throws IOException {
    try {
      file.write(run.bytes(), run.position());
    } catch (DiskFullException full) {
      if (isLacking) {
        throw full;
      }
      // Btrfs and ZFS allocate on overwrite. The log's first flush writes these bytes again.
    }
  }

  private void requireTopic(Path folder, TopicId expected) throws IOException {
    try {
      Optional<TopicId> found = new PartitionMetadata(disk, folder).read();
      if (found.isPresent() && !found.get().equals(expected) && !found.get().isAlmost(expected)) {
        throw new Conflict(folder + " belongs to another topic of that name");
      }
    } catch (MalformedFileException _) {
      // Startup rewrites that file.
    }
  }

  /** Joins the entries that continue each other, so that each run takes one read and one write. */
  private static List<Batches> joined(List<Batches> entries) {
    List<Batches> runs = new ArrayList<>();
    int first = 0;
    while (first < entries.size()) {
      Batches head = entries.get(first);
      int end = first;
      int bytes = 0;
      while (end < entries.size() && entries.get(end).position() == head.position() + bytes) {
        bytes += entries.get(end++).bytes().limit();
      }
      ByteBuffer run = ByteBuffer.allocate(bytes);
      entries.subList(first, end).forEach(entry -> run.put(entry.bytes()));
      runs.add(new Batches(head.place(), head.position(), run.flip()));
      first = end;
    }
    return runs;
  }

  /**
   * Whether a segment lacks a batch of a run.
   *
   * @param wouldHaveGrown whether a replay would have written earlier entries of this log
   * @throws Conflict if the run does not fit
   */
  private static boolean lacks(DiskFile file, Batches run, boolean wouldHaveGrown)
      throws IOException {
    if (file.sizeBytes() < run.position() && !wouldHaveGrown) {
      throw new Conflict(
          "%s has %d bytes, but had synced %d"
              .formatted(file.path(), file.sizeBytes(), run.position()));
    }
    ByteBuffer wanted = run.bytes();
    ByteBuffer found = ByteBuffer.allocate(wanted.limit());
    file.read(found, run.position());
    if (found.flip().equals(wanted)) {
      return false;
    }
    if (!isTorn(found, wanted)) {
      requireNoBatchAcross(file, run.position());
    }
    for (int at = 0;
        at + RecordBatch.HEADER_BYTES <= found.limit();
        at += RecordBatch.at(wanted, at).sizeBytes()) {
      RecordBatch there = RecordBatch.at(found, at);
      if (there.crc() != RecordBatch.at(wanted, at).crc()
          && isValid(file, run.position() + at, there)) {
        throw new Conflict(
            "%s has another batch at byte %d".formatted(file.path(), run.position() + at));
      }
    }
    return true;
  }

  /** Whether each byte is the wanted one or zero, as after an ordinary power cut. */
  private static boolean isTorn(ByteBuffer found, ByteBuffer wanted) {
    return IntStream.range(0, found.limit())
        .allMatch(at -> found.get(at) == 0 || found.get(at) == wanted.get(at));
  }

  /** Reads the headers up to a position: a segment from elsewhere may have other boundaries. */
  private static void requireNoBatchAcross(DiskFile file, int position) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(RecordBatch.HEADER_BYTES);
    int at = 0;
    while (at < position && file.read(header.clear(), at) == header.capacity()) {
      RecordBatch batch = RecordBatch.at(header.flip(), 0);
      long end = (long) at + batch.batchLength() + RecordBatch.LOG_OVERHEAD_BYTES;
      if (end > position && isValid(file, at, batch)) {
        throw new Conflict("%s has another batch at byte %d".formatted(file.path(), at));
      }
      at = end < at + RecordBatch.HEADER_BYTES ? position : (int) Math.min(end, position);
    }
  }

  private static boolean isValid(DiskFile file, int position, RecordBatch header)
      throws IOException {
    long sizeBytes = (long) header.batchLength() + RecordBatch.LOG_OVERHEAD_BYTES;
    if (header.magic() != RecordBatch.MAGIC
        || sizeBytes < RecordBatch.HEADER_BYTES
        || sizeBytes > file.sizeBytes() - position) {
      return false;
    }
    if (sizeBytes > STEP_BYTES) {
      return true; // A torn write leaves zeros, and no such header.
    }
    ByteBuffer batch = ByteBuffer.allocate((int) sizeBytes);
    file.read(batch, position);
    return JournalRound.isBatch(batch.flip(), 0);
  }
}
