package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NewDirectory;
import io.tidelog.storage.checkpoint.AppliedOptions;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PendingTopics;
import io.tidelog.storage.checkpoint.SnapshotMarker;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.move.LogSnapshot;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.view.BrokenInvariant;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.NullMarked;

/**
 * One copy of an open directory. The invariants:
 *
 * <ul>
 *   <li>The target has its {@link SnapshotMarker} until everything else is durable.
 *   <li><b>There was one moment at which every log had exactly the records of its copy.</b> No
 *       later append, compaction, retention or deletion shows in any of them.
 *   <li>The cursors and options were read while no log had an append. So no cursor is ahead of its
 *       log, or of the records that its reader wrote to another log before the commit.
 * </ul>
 */
@NullMarked
final class Snapshot {
  private static final int BUFFER_BYTES = 256 << 10;

  private final LogStore store;
  private final Disk disk;
  private final SortedMap<TopicPartition, TopicId> pending;
  private final Runnable onRelease;

  /** The logs that are not copied yet. */
  private final SortedMap<TopicPartition, Part> left = new ConcurrentSkipListMap<>();

  private final Map<TopicPartition, Long> starts = new TreeMap<>();
  private final Map<TopicPartition, Long> ends = new TreeMap<>();
  private final Set<TopicPartition> compacted = new HashSet<>();

  /** The state of one log at the snapshot's moment. */
  private static final class Part {
    final PartitionLog log;
    final LogSnapshot records;

    /** Empty for a broker's internal topic. */
    final Optional<WritableLog> writable;

    SortedMap<String, Long> cursors = new TreeMap<>();
    Optional<Policy> policy = Optional.empty();

    Part(PartitionLog log, Optional<WritableLog> writable) throws IOException {
      this.log = log;
      this.writable = writable;
      this.records = LogSnapshot.hold(log);
    }

    void mark() {
      records.mark();
      cursors = writable.map(WritableLog::committedOffsets).orElse(cursors);
      policy = writable.map(WritableLog::policy);
    }
  }

  /**
   * Chooses the moment. Call it while no log is created or deleted.
   *
   * @param onRelease runs when a log is no longer {@linkplain #needs needed}
   */
  Snapshot(
      Shared shared,
      Map<TopicPartition, Log> logs,
      SortedMap<TopicPartition, TopicId> pending,
      Runnable onRelease)
      throws IOException {
    this.store = shared.store();
    this.disk = shared.disk();
    this.pending = new TreeMap<>(pending);
    this.onRelease = onRelease;
    for (PartitionLog log : store.partitions()) {
      Optional<Log> listed = Optional.ofNullable(logs.get(log.topicPartition()));
      left.put(log.topicPartition(), new Part(log, listed.map(Log::writable)));
    }
    List<Part> parts = List.copyOf(left.values());
    shared.gate().whileClosed(() -> markOneMoment(parts));
    parts.forEach(part -> part.records.fix());
  }

  /**
   * If no log has changed since its mark, all marks were true when the last was made. The gate only
   * bounds the attempts: each append that has passed it spoils one at most.
   */
  private static void markOneMoment(List<Part> parts) {
    do {
      parts.forEach(Part::mark);
    } while (!parts.stream().allMatch(part -> part.records.isCurrent()));
  }

  /** Whether deleting a log would take it out of the snapshot. */
  boolean needs(TopicPartition name) {
    return left.containsKey(name);
  }

  boolean hasLogsLeft() {
    return !left.isEmpty();
  }

  void writeTo(Path target) throws IOException {
    try {
      fill(target);
    } finally {
      left.values().forEach(this::release);
    }
  }

  private void fill(Path target) throws IOException {
    NewDirectory.createDurably(disk, target);
    if (!disk.list(target).stream().allMatch("lost+found"::equals)) {
      throw new IOException("Cannot take a snapshot into " + target + ": it is not empty.");
    }
    disk.restrictLike(store.directories().getFirst(), target);
    SnapshotMarker marker = new SnapshotMarker(disk, target);
    marker.create();
    copyLogs(target);
    writeCheckpoints(store.directories().get(0), target);
    marker.remove();
  }

  private void copyLogs(Path target) throws IOException {
    ByteBuffer buffer = ByteBuffer.allocate(BUFFER_BYTES);
    List<Path> copies = new ArrayList<>();
    try (DeferredSyncs deferred = new DeferredSyncs(disk, target, left.size())) {
      for (Part part : left.values()) {
        copies.add(target.resolve(part.log.topicPartition().folderName()));
        try {
          copy(part, deferred, copies.getLast(), buffer);
        } catch (LogClosedException | NoSuchFileException e) {
          Log.requireOpen(part.log);
          throw e;
        }
        release(part);
      }
      deferred.syncAll(copies, store.surroundings().platform());
    }
  }

  private void release(Part part) {
    part.records.release();
    left.remove(part.log.topicPartition());
    onRelease.run();
  }

  private void copy(Part part, Disk deferred, Path copy, ByteBuffer buffer) throws IOException {
    PartitionFolder.create(deferred, copy);
    part.records.copyTo(deferred, copy, buffer);
    LogView.Offsets offsets = part.records.offsets();
    if (part.writable.isPresent()) {
      part.writable.get().cursors(); // Throws if their file is corrupt.
      restoreOptions(part.policy.orElseThrow(), part.writable.get().policy(), copy);
    }
    for (long offset : part.cursors.values()) {
      BrokenInvariant.check(offset <= offsets.end(), "cursor <= end offset", offset, offsets.end());
    }
    new StoredCursors(deferred, copy).replace(part.cursors);
    TopicPartition name = part.log.topicPartition();
    starts.put(name, offsets.start());
    ends.put(name, offsets.end());
    if (part.policy.filter(policy -> policy.settings().compacts()).isPresent()) {
      compacted.add(name);
    }
  }

  /** The copy has the file of a later time. */
  private void restoreOptions(Policy then, Policy now, Path copy) throws IOException {
    if (!now.options().equals(then.options())) {
      then.options().write(disk, copy);
    }
  }

  private void writeCheckpoints(Path source, Path target) throws IOException {
    new OffsetCheckpoint(disk, target, Kind.LOG_START).write(starts);
    new OffsetCheckpoint(disk, target, Kind.RECOVERY_POINT).write(ends);
    new OffsetCheckpoint(disk, target, Kind.HIGH_WATERMARK).write(ends);
    // An entry explains the gaps of a log. A compaction adds it only when it has finished.
    compacted.addAll(new OffsetCheckpoint(disk, source, Kind.CLEANER).read().keySet());
    Map<TopicPartition, Long> cleaned = new TreeMap<>(starts);
    cleaned.keySet().retainAll(compacted);
    new OffsetCheckpoint(disk, target, Kind.CLEANER).write(cleaned);
    AppliedOptions.read(disk, source, reportedWhenOpened -> {}).write(disk, target);
    new PendingTopics(disk, target).write(pending);
    Optional<MetaProperties> identity = MetaProperties.read(disk, source);
    if (identity.isPresent()) {
      identity.get().withJournalId(Optional.empty()).write(disk, target);
    }
  }
}
