package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import io.tidelog.storage.txn.Filler;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Compares the replicas of each partition in the directories of several brokers. Replicas must have
 * the same batches between the highest log start offset and the lowest checkpointed high watermark.
 * Segment boundaries may differ, and so may what compaction has removed.
 *
 * <p>It compares batch headers with their CRCs. {@link Verifier} checks that the contents match
 * them.
 *
 * @param findings for each pair of replicas, the first batch that each lacks, and the first
 *     conflict
 * @param partitions how many partitions have more than one replica in the directories
 * @param batches how many pairs of batches were compared
 */
public record ReplicaComparison(List<Finding> findings, int partitions, long batches) {

  /**
   * Compares the replicas in these directories.
   *
   * @param directories data directories or partition directories
   */
  public static ReplicaComparison of(Disk disk, List<Path> directories) throws IOException {
    Map<TopicPartition, List<PartitionContext>> replicas = new TreeMap<>();
    for (Path directory : directories) {
      for (PartitionContext replica : replicasIn(disk, directory)) {
        replicas.computeIfAbsent(replica.partition(), p -> new ArrayList<>()).add(replica);
      }
    }
    replicas.remove(TopicPartition.METADATA); // Raft keeps no high watermark on disk.
    replicas.values().removeIf(copies -> copies.size() < 2);
    List<Finding> findings = new ArrayList<>();
    long batches = 0;
    for (List<PartitionContext> copies : replicas.values()) {
      // All pairs, because any one replica may lack a range that two others have.
      for (int one = 0; one < copies.size(); one++) {
        for (int other = one + 1; other < copies.size(); other++) {
          batches += compare(copies.get(one), copies.get(other), findings);
        }
      }
    }
    return new ReplicaComparison(List.copyOf(findings), replicas.size(), batches);
  }

  private static List<PartitionContext> replicasIn(Disk disk, Path directory) throws IOException {
    Path name = directory.toAbsolutePath().normalize().getFileName();
    Optional<PartitionFolder> single =
        name == null || DirectoryState.isDataDirectory(disk, directory)
            ? Optional.empty()
            : PartitionFolder.parse(name.toString());
    DirectoryState state =
        single.isPresent()
            ? DirectoryState.around(disk, directory, Optional.empty())
            : DirectoryState.read(disk, directory, Optional.empty());
    Map<TopicPartition, Path> folders =
        single.isPresent()
            ? Map.of(single.get().partition(), directory)
            : PartitionFolder.live(disk, directory);
    List<PartitionContext> replicas = new ArrayList<>();
    for (Map.Entry<TopicPartition, Path> folder : folders.entrySet()) {
      PartitionDirectory files = PartitionDirectory.snapshot(disk, folder.getValue());
      replicas.add(
          new PartitionContext(disk, folder.getKey(), files, state, VerifyOptions.batches()));
    }
    return replicas;
  }

  /** Returns how many pairs of batches it compared. */
  private static long compare(PartitionContext one, PartitionContext other, List<Finding> findings)
      throws IOException {
    Optional<TopicId> id = topicId(one);
    Optional<TopicId> otherId = topicId(other);
    if (id.isPresent() && otherId.isPresent() && !id.equals(otherId)) {
      findings.add(
          Finding.of(
              FindingKind.REPLICAS_DIFFER,
              other.files().folder().resolve(PartitionMetadata.FILE_NAME),
              0,
              "topic id " + otherId.get(),
              id.get() + ", as in " + one.files().folder()));
      return 0;
    }
    long from = Math.max(start(one), start(other));
    long to = Math.min(highWatermark(one), highWatermark(other));
    long compared = 0;
    try (Batches left = new Batches(one, from, to);
        Batches right = new Batches(other, from, to)) {
      left.next();
      right.next();
      while (left.batch != null && right.batch != null) {
        boolean isLeftFirst = left.batch.nextOffset() <= right.batch.baseOffset();
        if (isLeftFirst || right.batch.nextOffset() <= left.batch.baseOffset()) {
          Batches having = isLeftFirst ? left : right;
          Batches lacking = isLeftFirst ? right : left;
          if (!lacking.mayHaveGaps || lacking.hasLost(having.batch)) {
            lacking.reportLackOf(having, findings);
          }
          having.next();
        } else if (Filler.is(left.batch) || Filler.is(right.batch)) {
          left.reportLackIfFiller(right, findings);
          right.reportLackIfFiller(left, findings);
          (left.batch.nextOffset() <= right.batch.nextOffset() ? left : right).next();
        } else if (isSame(left.batch, right.batch, left.mayHaveGaps || right.mayHaveGaps)) {
          compared++;
          left.next();
          right.next();
        } else {
          findings.add(right.finding(FindingKind.REPLICAS_DIFFER, left));
          break;
        }
      }
    }
    return compared;
  }

  /** Compaction keeps a batch's offsets, leader epoch and producer when it removes records. */
  private static boolean isSame(RecordBatch one, RecordBatch other, boolean isCompacted) {
    return one.baseOffset() == other.baseOffset()
        && one.lastOffset() == other.lastOffset()
        && one.leaderEpoch() == other.leaderEpoch()
        && one.producerId() == other.producerId()
        && (one.crc() == other.crc() || (isCompacted && (isRewritten(one) || isRewritten(other))));
  }

  private static boolean isRewritten(RecordBatch batch) {
    return batch.recordCount() <= batch.lastOffsetDelta() || batch.hasDeleteHorizon();
  }

  private static Optional<TopicId> topicId(PartitionContext replica) throws IOException {
    try {
      return new PartitionMetadata(replica.disk(), replica.files().folder()).read();
    } catch (MalformedFileException reportedByTheVerifier) {
      return Optional.empty();
    }
  }

  private static long start(PartitionContext replica) {
    return replica.files().logs().isEmpty()
        ? replica.start()
        : Math.max(replica.start(), replica.files().logs().first());
  }

  /** A partition directory that was copied without its checkpoints is compared to its end. */
  private static long highWatermark(PartitionContext replica) {
    return replica.state().saved().isEmpty()
        ? Long.MAX_VALUE
        : replica.state().offset(Kind.HIGH_WATERMARK, replica.partition()).orElse(0L);
  }

  /** The headers of a replica's batches in a range of offsets. */
  private static final class Batches implements Closeable {
    private final PartitionContext replica;
    private final boolean mayHaveGaps;
    private final long from;
    private final long to;
    private final Iterator<Long> bases;
    private DiskFile file;
    private SoundWalk walk;
    private final List<OffsetRange> lost = new ArrayList<>();
    private boolean isIncomplete;

    /** Null at the end. */
    private RecordBatch batch;

    Batches(PartitionContext replica, long from, long to) throws IOException {
      Long first = replica.files().logs().floor(from);
      this.replica = replica;
      this.mayHaveGaps = replica.compaction() != PartitionContext.Compaction.NEVER;
      this.from = from;
      this.to = to;
      this.bases = replica.files().logs().tailSet(first == null ? from : first, true).iterator();
      Path folder = replica.files().folder();
      for (LostOffsets recorded :
          List.of(
              new LostOffsets(replica.disk(), folder),
              SideFile.MISSING.in(replica.disk(), folder))) {
        try {
          lost.addAll(recorded.read());
        } catch (MalformedFileException provesNothing) {
          // Gaps are still found in a log that is not compacted.
        }
      }
    }

    /** Whether the replica has recorded that it lost a batch, which compaction did not remove. */
    boolean hasLost(RecordBatch other) {
      return lost.stream()
          .anyMatch(
              range -> range.start() < other.nextOffset() && other.baseOffset() < range.end());
    }

    void reportLackIfFiller(Batches having, List<Finding> findings) {
      if (Filler.is(batch)) {
        reportLackOf(having, findings);
      }
    }

    void reportLackOf(Batches having, List<Finding> findings) {
      if (!isIncomplete && !Filler.is(having.batch)) {
        isIncomplete = true;
        findings.add(finding(FindingKind.REPLICA_INCOMPLETE, having));
      }
    }

    void next() throws IOException {
      batch = null;
      while (walk != null || openNext()) {
        if (!walk.next()) {
          close();
        } else if (walk.batch().nextOffset() > from) {
          batch = walk.batch().nextOffset() <= to ? walk.batch() : null;
          return;
        }
      }
    }

    private boolean openNext() throws IOException {
      if (!bases.hasNext()) {
        return false;
      }
      long base = bases.next();
      PartitionDirectory files = replica.files();
      file = replica.disk().openReadOnly(files.path(base, SegmentFiles.LOG));
      long bytes = Math.min(file.sizeBytes(), files.sizeBytes(base, SegmentFiles.LOG));
      LogPart all = new LogPart(0, (int) Math.min(bytes, Integer.MAX_VALUE), base, LogPart.OPEN);
      walk = SoundWalk.over(file, new SoundWalk.Reading(all, SoundWalk.Trust.ALL, corrupt -> {}));
      return true;
    }

    Finding finding(FindingKind kind, Batches other) {
      return Finding.of(
              kind,
              file.path(),
              walk.position(),
              describe(),
              "%s, as in %s at byte %d"
                  .formatted(other.describe(), other.file.path(), other.walk.position()))
          .about(other.batch.baseOffset(), other.batch.nextOffset());
    }

    private String describe() {
      if (Filler.is(batch)) {
        return "offsets %d to %d as given up".formatted(batch.baseOffset(), batch.lastOffset());
      }
      return "offsets %d to %d of leader epoch %d with CRC %d"
          .formatted(batch.baseOffset(), batch.lastOffset(), batch.leaderEpoch(), batch.crc());
    }

    @Override
    public void close() throws IOException {
      DiskFile open = file;
      file = null;
      walk = null;
      if (open != null) {
        open.close();
      }
    }
  }
}
