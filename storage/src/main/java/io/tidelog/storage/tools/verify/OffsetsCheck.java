package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.SegmentFiles;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalLong;

/** Compares a partition's checkpointed offsets with its log end offset. */
final class OffsetsCheck {
  private final PartitionContext context;
  private final DirectoryState state;
  private final FindingList findings;
  private final boolean isClean;

  OffsetsCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.state = context.state();
    this.findings = findings;
    this.isClean = state.stop() == Stop.CLEAN;
  }

  /**
   * Runs the comparison.
   *
   * @param end the offset after the last valid batch
   */
  void check(List<SegmentFacts> segments, long end) {
    if (state.stop() == Stop.RUNNING || state.stop() == Stop.UNKNOWN) {
      return;
    }
    boolean isTorn =
        segments.stream().anyMatch(segment -> segment.damage().stream().anyMatch(Stretch::isTail));
    checkRecoveryPoint(end, isTorn);
    long knownEnd = Math.max(end, offset(Kind.RECOVERY_POINT).orElse(0));
    if (!isClean) { // Otherwise StartCheck covers it.
      checkUpTo(knownEnd, Kind.LOG_START, isTorn);
    }
    checkUpTo(knownEnd, Kind.HIGH_WATERMARK, isTorn);
    checkUpTo(knownEnd, Kind.CLEANER, isTorn);
    if (isClean && !isTorn) {
      offset(Kind.HIGH_WATERMARK)
          .ifPresent(highWatermark -> {
            if (highWatermark < end) {
              tell(
                  FindingKind.HIGH_WATERMARK_BEHIND,
                  Kind.HIGH_WATERMARK,
                  highWatermark,
                  end + ", the log end offset");
            }
          });
    }
  }

  private OptionalLong offset(Kind kind) {
    return state.offset(kind, context.partition()).stream().mapToLong(offset -> offset).findFirst();
  }

  private void checkRecoveryPoint(long end, boolean isTorn) {
    OptionalLong point = offset(Kind.RECOVERY_POINT);
    if (point.isEmpty()) {
      return;
    }
    boolean isWrong =
        state.known(context.partition()).filter(known -> known.isOverstated(end)).isPresent()
            && !isReplica();
    if (isWrong && !isTorn) {
      tell(
          FindingKind.RECOVERY_POINT_WRONG,
          Kind.RECOVERY_POINT,
          point.getAsLong(),
          end + ", the log end offset; the high watermark is not higher either");
    } else if (point.getAsLong() > end && !isTorn) {
      Path last =
          context.files().logs().isEmpty()
              ? context.files().folder()
              : context.files().path(context.files().logs().last(), SegmentFiles.LOG);
      findings.add(
          Finding.of(
                  FindingKind.END_MISSING,
                  last,
                  0,
                  "a log that ends at offset " + end,
                  "at least %d, the offset in %s"
                      .formatted(point.getAsLong(), sourceOfRecoveryPoint().fileName()))
              .about(end, point.getAsLong()));
    } else if (isClean && point.getAsLong() < end) {
      tell(
          FindingKind.RECOVERY_POINT_BEHIND,
          Kind.RECOVERY_POINT,
          point.getAsLong(),
          end + ", the log end offset");
    }
  }

  /** A replica's high watermark lags, so it is no evidence against the recovery point. */
  private boolean isReplica() {
    Path directory = context.files().folder().toAbsolutePath().normalize().getParent();
    return MetaProperties.isInCluster(context.files().disk(), directory);
  }

  private Kind sourceOfRecoveryPoint() {
    return state.saved().orElseThrow().withInferredRecoveryPoint().contains(context.partition())
        ? Kind.HIGH_WATERMARK
        : Kind.RECOVERY_POINT;
  }

  private void checkUpTo(long end, Kind kind, boolean isTorn) {
    OptionalLong offset = offset(kind);
    if (offset.isPresent() && offset.getAsLong() > end && !isTorn) {
      tell(pastEnd(), kind, offset.getAsLong(), "at most %d, the log end offset".formatted(end));
    }
  }

  private FindingKind pastEnd() {
    return isClean ? FindingKind.OFFSET_PAST_END : FindingKind.OFFSET_PAST_END_AFTER_CRASH;
  }

  private void tell(FindingKind kind, Kind checkpoint, long offset, String expected) {
    Path folder = context.files().folder();
    Path directory =
        folder.getParent() == null ? folder.toAbsolutePath().getParent() : folder.getParent();
    findings.add(
        Finding.of(
            kind,
            directory.resolve(checkpoint.fileName()),
            0,
            "%s %d".formatted(context.partition(), offset),
            expected));
  }
}
