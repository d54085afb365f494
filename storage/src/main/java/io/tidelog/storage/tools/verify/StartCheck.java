package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.recovery.HeardStart;
import io.tidelog.storage.recovery.HeardStart.Ruling;
import io.tidelog.storage.recovery.KnownState;
import io.tidelog.storage.recovery.LogStartOffsetResolver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.OptionalLong;

/** Reports what {@link LogStartOffsetResolver} finds wrong with the log start offset. */
final class StartCheck {
  private final PartitionContext context;
  private final FindingList findings;

  StartCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.findings = findings;
  }

  /**
   * Reports conflicting log start offsets and missing first segments.
   *
   * @return the log start offset; empty if the directory does not record it
   */
  OptionalLong check() {
    Optional<KnownState> known = context.state().known(context.partition());
    if (known.isEmpty()) {
      return OptionalLong.empty();
    }
    try {
      HeardStart heard = LogStartOffsetResolver.resolve(context.files(), known.get());
      // Only the remote store shows whether a tiered log has the offsets before its first segment.
      if (heard.start() > heard.firstLog() || !context.isTiered()) {
        reportMissing(heard);
        reportWrong(heard);
      }
      return OptionalLong.of(heard.start());
    } catch (IOException toldByOtherChecks) {
      return OptionalLong.empty(); // a file that cannot be read contradicts nothing
    }
  }

  private void reportMissing(HeardStart heard) {
    if (heard.lacksLogs()) {
      findings.add(
          Finding.of(
                  FindingKind.OFFSETS_MISSING,
                  context.files().path(heard.firstLog(), SegmentFiles.LOG),
                  0,
                  "no earlier segment",
                  "a segment with offset " + heard.missingFrom())
              .about(heard.missingFrom(), heard.firstLog()));
    }
  }

  /** {@link EpochsCheck} reports epochs that begin past the log end offset. */
  private void reportWrong(HeardStart heard) {
    if (heard.ruling() == Ruling.CONTRADICTED) {
      report(
          heard,
          context.state().stop() == Stop.CRASHED
              ? FindingKind.START_STALE
              : FindingKind.START_CONTRADICTED);
    } else if (heard.ruling() != Ruling.AGREED && heard.saved() > heard.start()) {
      report(heard, FindingKind.START_PAST_END);
    } else if (heard.ruling() == Ruling.DECIDED && heard.saved() < 0) {
      report(heard, FindingKind.CHECKPOINT_LACKS);
    }
  }

  private void report(HeardStart heard, FindingKind kind) {
    Path folder = context.files().folder().toAbsolutePath();
    long saved = Math.max(0, heard.saved());
    String line = heard.saved() < 0 ? "no line for %s" : "%s " + saved;
    findings.add(
        Finding.of(
                kind,
                folder.resolveSibling(Kind.LOG_START.fileName()),
                0,
                line.formatted(context.partition()),
                heard.epochs() >= 0
                    ? "%d, where its %s begins"
                        .formatted(heard.epochs(), LeaderEpochCheckpoint.FILE_NAME)
                    : "an offset that the log has reached")
            .about(Math.min(saved, heard.start()), Math.max(saved, heard.start())));
  }
}
