package io.tidelog.storage.tools.repair;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.PartitionDirectory;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.tools.repair.RepairStep.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Corrects the leader epochs of batches, which the CRC does not cover. Epochs never decrease, so
 * the smallest set of batches that breaks the order gets the epoch of the preceding batch.
 */
final class BatchEpochRepair {
  private final Target target;
  private final List<Stamp> stamps = new ArrayList<>();

  /** Adjacent batches with the same epoch, and the byte range that they span. */
  private record Stamp(Path log, int from, int to, int epoch, long batches) {
    private Stamp and(int newTo) {
      return new Stamp(log, from, newTo, epoch, batches + 1);
    }
  }

  private BatchEpochRepair(Target target) {
    this.target = target;
  }

  /** Returns the steps that put the epochs of a partition's batches in order. */
  static List<RepairStep> of(Target target) throws IOException {
    BatchEpochRepair repair = new BatchEpochRepair(target);
    PartitionDirectory files = target.files();
    for (long base : files.logs()) {
      Path log = target.path(base, SegmentFiles.LOG);
      files.forEachHeader(base, (position, header) -> repair.add(log, position, header));
    }
    return repair.steps();
  }

  private void add(Path log, int position, RecordBatch header) {
    int epoch = header.leaderEpoch();
    if (epoch == RecordBatch.NO_LEADER_EPOCH) {
      return;
    }
    int end = position + header.sizeBytes();
    int last = stamps.size() - 1;
    if (last >= 0
        && stamps.get(last).epoch == epoch
        && stamps.get(last).to == position
        && stamps.get(last).log.equals(log)) {
      stamps.set(last, stamps.get(last).and(end));
    } else {
      stamps.add(new Stamp(log, position, end, epoch, 1));
    }
  }

  private List<RepairStep> steps() {
    BitSet right = mostBatchesThatRise();
    List<RepairStep> steps = new ArrayList<>();
    int epoch = right.isEmpty() ? 0 : stamps.get(right.nextSetBit(0)).epoch;
    for (int i = 0; i < stamps.size(); i++) {
      if (right.get(i)) {
        epoch = stamps.get(i).epoch;
      } else {
        steps.add(step(stamps.get(i), epoch));
      }
    }
    return steps;
  }

  private RepairStep step(Stamp stamp, int epoch) {
    String batches =
        stamp.batches == 1
            ? "the batch at byte %d".formatted(stamp.from)
            : "%d batches from byte %d on".formatted(stamp.batches, stamp.from);
    return RepairStep.of(
        Kind.MEND_HEADER,
        stamp.log,
        "correct the header of %s: partitionLeaderEpoch %d becomes %d"
            .formatted(batches, stamp.epoch, epoch),
        quarantine -> write(stamp, epoch, quarantine));
  }

  private void write(Stamp stamp, int epoch, Quarantine quarantine) throws IOException {
    try (DiskFile file = target.disk().open(stamp.log)) {
      BatchWalk walk = BatchWalk.headers(file, stamp.from, stamp.to);
      while (walk.next()) {
        int at = walk.position() + RecordBatch.PARTITION_LEADER_EPOCH_AT;
        quarantine.keep(stamp.log, at, at + (long) Integer.BYTES);
        file.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, epoch), at);
      }
      file.sync();
    }
  }

  /**
   * Finds the stamps of the non-decreasing subsequence that holds the most batches.
   *
   * <p>For each epoch it keeps the best subsequence so far that ends in it, unless one with a lower
   * epoch is as good.
   */
  private BitSet mostBatchesThatRise() {
    TreeMap<Integer, Integer> bestByEpoch = new TreeMap<>();
    long[] batches = new long[stamps.size()];
    int[] before = new int[stamps.size()];
    for (int i = 0; i < stamps.size(); i++) {
      if (stamps.get(i).epoch < 0) {
        continue;
      }
      Map.Entry<Integer, Integer> lower = bestByEpoch.floorEntry(stamps.get(i).epoch);
      before[i] = lower == null ? -1 : lower.getValue();
      batches[i] = stamps.get(i).batches + (lower == null ? 0 : batches[lower.getValue()]);
      bestByEpoch.put(stamps.get(i).epoch, i);
      Map.Entry<Integer, Integer> higher = bestByEpoch.higherEntry(stamps.get(i).epoch);
      while (higher != null && batches[higher.getValue()] <= batches[i]) {
        bestByEpoch.remove(higher.getKey());
        higher = bestByEpoch.higherEntry(stamps.get(i).epoch);
      }
    }
    BitSet members = new BitSet(stamps.size());
    int last = bestByEpoch.isEmpty() ? -1 : bestByEpoch.lastEntry().getValue();
    for (int i = last; i >= 0; i = before[i]) {
      members.set(i);
    }
    return members;
  }
}
