package io.tidelog.storage.loss;

import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * What a log knows of its losses at one moment. {@link LostRanges} publishes and stores it. Only
 * {@link #encode} and {@link #decode} know how the files express a fact as a range.
 *
 * @param ranges by the file that stores them
 * @param restartedAt where the log continued after damage took an unknown number of last records
 * @param hasCopy whether a backup or a remote store may have the log's records
 */
public record LossState(
    Map<SideFile, OffsetRanges> ranges,
    End end,
    OptionalLong restartedAt,
    Replicas replicas,
    boolean hasCopy) {
  /** No log reaches this offset. */
  private static final OffsetRange UNKNOWN_END = OffsetRange.from(Long.MAX_VALUE - 1);

  /** Whether the log may have been longer than it is. */
  public enum End {
    KNOWN,
    /** A crash took records that were never flushed. That is no damage, and no file stores it. */
    TAIL_LOST,
    /** Flushed or committed records may be gone, and nothing shows how many. */
    UNKNOWN
  }

  /** How many replicas the partition has. */
  public enum Replicas {
    NOT_YET_KNOWN,
    ONE,
    SEVERAL
  }

  public OffsetRanges get(SideFile file) {
    return ranges.getOrDefault(file, OffsetRanges.NONE);
  }

  /** The last range is open while the log must not append, because its end is unknown. */
  public OffsetRanges missing() {
    return get(SideFile.MISSING);
  }

  public OffsetRanges accepted() {
    return get(SideFile.LOST);
  }

  /** The missing offsets that no read may pass. Replicas also wait for a {@code Filler}. */
  public OffsetRanges unreadable() {
    return switch (replicas) {
      case NOT_YET_KNOWN, ONE -> missing();
      case SEVERAL -> missing().isEmpty() ? accepted() : missing().plus(accepted());
    };
  }

  LossState with(SideFile file, OffsetRanges next) {
    Map<SideFile, OffsetRanges> all = new EnumMap<>(SideFile.class);
    all.putAll(ranges);
    all.put(file, next);
    return new LossState(all, end, restartedAt, replicas, hasCopy);
  }

  LossState withEnd(End next) {
    return new LossState(ranges, next, restartedAt, replicas, hasCopy);
  }

  LossState withRestartAt(OptionalLong offset) {
    return new LossState(ranges, end, offset, replicas, hasCopy);
  }

  LossState withSources(Replicas nextReplicas, boolean nextHasCopy) {
    return new LossState(ranges, end, restartedAt, nextReplicas, nextHasCopy);
  }

  /** The contents of a file. */
  OffsetRanges encode(SideFile file) {
    if (file == SideFile.RESTARTED && restartedAt.isPresent()) {
      return OffsetRanges.of(restartedAt.getAsLong(), restartedAt.getAsLong() + 1);
    }
    return file == SideFile.MISSING && end == End.UNKNOWN
        ? missing().plus(List.of(UNKNOWN_END))
        : get(file);
  }

  /** Adds the contents of a file. */
  LossState decode(SideFile file, OffsetRanges stored) {
    if (file == SideFile.RESTARTED) {
      return withRestartAt(stored.stream().mapToLong(OffsetRange::start).findFirst());
    }
    if (file == SideFile.MISSING && stored.stream().anyMatch(OffsetRange::isOpen)) {
      return with(file, stored.contains(UNKNOWN_END) ? stored.below(UNKNOWN_END.start()) : stored)
          .withEnd(End.UNKNOWN);
    }
    return with(file, stored);
  }
}
