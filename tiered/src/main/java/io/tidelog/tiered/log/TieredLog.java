package io.tidelog.tiered.log;

import io.tidelog.config.TierPolicy;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.SegmentInfo;
import io.tidelog.metrics.RemoteProbe.Uploads;
import io.tidelog.replica.Partition;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;

/**
 * The background work for one local replica of a tiered partition. Retention, uploads and deletions
 * are separate jobs, so that a store that hangs holds up no retention. Thread-safe.
 */
final class TieredLog {
  private static final long NEVER = Long.MAX_VALUE;
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final Services services;
  private final Continuation continuation;
  private final Deleter deleter;
  private final PartitionLog log;
  private final Uploader uploader;
  private final Job upkeep;
  private final Job uploads;
  private final Job deletions;
  private final CopyCheck copies;

  private volatile Partition partition;
  private volatile long seenActiveBase = -1;
  private volatile boolean wasTurningOff;

  /** When waiting work is tried again before the next round. */
  private volatile long retryAtMs = NEVER;

  private volatile long pauseMs = Tier.TICK_MS;

  /** Since when an upload is due and none has finished. */
  private volatile long dueSinceMs = NEVER;

  private volatile Uploads stats;

  TieredLog(
      Services services,
      Continuation continuation,
      Deleter deleter,
      Partition partition,
      RandomGenerator random) {
    this.services = services;
    this.continuation = continuation;
    this.deleter = deleter;
    this.partition = partition;
    this.log = partition.log();
    this.uploader = new Uploader(services, log, random, this::uploaded);
    this.upkeep = new Job(services, log.topicPartition(), "the retention of the tiered log");
    this.uploads = new Job(services, log.topicPartition(), "an upload");
    this.deletions = new Job(services, log.topicPartition(), "the deletion of remote segments");
    this.copies = new CopyCheck(services, log.topicPartition(), this::retrySoon);
    this.stats =
        new Uploads(
            log.topicPartition().topic(),
            log.topicPartition().partition(),
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            0,
            null);
  }

  /** Starts the work in a round, and between rounds after a roll or a change of roles. */
  void tick(Partition now, boolean isRound) {
    boolean isTurningOff = isTurningOff(log);
    boolean hasChanged =
        isTurningOff != wasTurningOff
            || now.leaderEpoch() != partition.leaderEpoch()
            || now.isLeader() != partition.isLeader();
    partition = now;
    wasTurningOff = isTurningOff;
    if (hasChanged || (activeBase() != seenActiveBase && uploads.error() == null)) {
      retrySoon();
    }
    if ((isRound || services.elapsedMs() >= retryAtMs) && upkeep.idle().isDone()) {
      CompletableFuture<?> unused = upkeep.start(this::keep);
    }
  }

  /** Whether a log is no longer tiered, but still starts in the remote store. */
  static boolean isTurningOff(PartitionLog log) {
    LogView view = log.view();
    return !log.settings().isTiered() && view.start() < view.localStart();
  }

  boolean lacksRemoteCopy() {
    return log.settings().isTiered() && copies.job.error() != null;
  }

  /** Does all that is due now. */
  CompletableFuture<Void> runNow() {
    CompletableFuture<Void> done = upkeep.idle();
    for (int pass = 0; pass < 5; pass++) { // Upload, check, roll and upload, check, delete.
      done =
          done.thenCompose(none -> upkeep.start(this::keep))
              .thenCompose(none -> uploads.idle())
              .thenCompose(none -> copies.job.idle());
    }
    return done.thenCompose(none -> deletions.idle());
  }

  private long activeBase() {
    List<SegmentInfo> segments = log.segmentInfos();
    return segments.get(segments.size() - 1).baseOffset();
  }

  private void retrySoon() {
    pauseMs = Tier.TICK_MS;
    retryAtMs = Long.MIN_VALUE;
  }

  private void retryLater() {
    retryAtMs = Math.min(retryAtMs, services.elapsedMs() + pauseMs);
    pauseMs = Math.min(2 * pauseMs, services.setting(Tier.INTERVAL));
  }

  private void uploaded() {
    dueSinceMs = NEVER;
    uploads.clearError();
    retrySoon();
  }

  private TierPolicy policy() {
    return services
        .cache
        .configs()
        .tierPolicy(services.cache.image().configs(), log.topicPartition().topic());
  }

  private CompletableFuture<?> keep() {
    Partition role = partition;
    retryAtMs = NEVER;
    seenActiveBase = activeBase();
    CompletableFuture<Void> settled =
        log.isHeld() && role.isLeader()
            ? continuation.settle(log, role.leaderEpoch()).thenRun(() -> log.tier().release())
            : DONE;
    return settled
        .thenCompose(none -> services.catchUp(log))
        .thenCompose(segments -> log.isHeld() ? DONE : keep(role, segments))
        .whenComplete(
            (none, failure) -> {
              if (failure != null) {
                retryLater();
                dueSinceMs = Math.min(dueSinceMs, services.elapsedMs()); // No upload can begin.
              }
            });
  }

  private CompletableFuture<Void> keep(Partition role, RemoteSegments segments) {
    return Services.on(
            services.local,
            () -> {
              TierRetention.followDeletions(log, segments);
              return continuation.restoreEpochs(log, segments);
            })
        .thenCompose(restored -> restored)
        .thenCompose(none -> Services.on(services.local, () -> apply(role, segments)))
        .thenCompose(applied -> applied);
  }

  private CompletableFuture<Void> apply(Partition role, RemoteSegments segments)
      throws IOException {
    long beganMs = services.elapsedMs();
    TierPolicy policy = policy();
    boolean isTiered = policy.isEnabled() && log.settings().isTiered();
    boolean dropsAll = !policy.isEnabled() && policy.deletesOnDisable();
    LogView before = log.view();
    // The lineage may lack what a running upload finishes, so only a later round starts the next.
    boolean wasUploading = !uploads.idle().isDone();
    Lineage lineage = new Lineage(log, segments.finished());
    if (dropsAll) {
      log.tier().dropRemote();
    }
    if (isTiered && segments.isComplete()) {
      CompletableFuture<Void> gap = continuation.closeGap(log, before, lineage);
      if (!gap.isDone() || gap.isCompletedExceptionally()) {
        return gap;
      }
    }
    if (isTiered && role.isStillLeader()) {
      TierRetention.applyTotal(log, lineage, services.nowMs());
    }
    LogView view = log.view();
    if (before.hasRetiredSegment()) {
      retryLater(); // The lineage may be that of other records.
      return DONE;
    }
    boolean isWaiting =
        isTiered && TierRetention.applyLocal(log, lineage, copies, view, policy, services.nowMs());
    if (role.isStillLeader()) {
      long uploadedTo = TierRetention.uploadedTo(log, view, lineage);
      Uploader.Backlog backlog = uploader.backlog(log.view(), uploadedTo, policy);
      Predicate<RemoteSegment> isDoomed = dropsAll ? any -> true : doomed(lineage, policy);
      measure(segments, backlog, isDoomed, services.elapsedMs() - beganMs);
      isWaiting |= isTiered && !policy.isCopyDisabled() && uploadedTo < seenActiveBase;
      if (backlog.segments() == 0 || !isTiered) {
        uploads.clearError();
      } else if (!wasUploading) {
        CompletableFuture<?> unused =
            uploads.start(
                () -> uploader.run(role, uploadedTo, policy, () -> policy.equals(policy())));
      }
      // Asked again, because a follower's log may have been truncated during these decisions.
      CompletableFuture<?> unused =
          deletions.start(
              () -> deleter.run(segments, each -> isDoomed.test(each) && role.isStillLeader()));
    } else {
      dueSinceMs = NEVER;
      uploads.clearError();
    }
    if (isWaiting) {
      retryLater();
    }
    return DONE;
  }

  private Predicate<RemoteSegment> doomed(Lineage lineage, TierPolicy policy) {
    LogView view = log.view();
    boolean knowsEpochs = log.tier().epochsBegin() <= view.start();
    return segment -> {
      if (uploader.isUploading(segment)) {
        return false;
      }
      if (segment.endOffset() < view.start()) {
        return true;
      }
      if (!segment.isFinished()) {
        // It may finish before its deletion is recorded, and then a replica may rely on it.
        return lineage.coveredFrom(Math.max(view.start(), segment.startOffset()))
            > Math.min(segment.endOffset(), view.end() - 1);
      }
      return knowsEpochs
          && policy.retentionMs() >= 0
          && services.nowMs() - Math.max(segment.maxTimestampMs(), segment.eventTimestampMs())
              > policy.retentionMs()
          && Lineage.sharedTo(log, segment) == segment.startOffset();
    };
  }

  private void measure(
      RemoteSegments segments,
      Uploader.Backlog backlog,
      Predicate<RemoteSegment> isDoomed,
      long tookMs) {
    long doomed = 0;
    long doomedBytes = 0;
    for (RemoteSegment segment : segments.all()) {
      if (Deleter.isMarked(segment) || isDoomed.test(segment)) {
        doomed++;
        doomedBytes += segment.sizeBytes();
      }
    }
    dueSinceMs = backlog.segments() == 0 ? NEVER : Math.min(dueSinceMs, services.elapsedMs());
    stats =
        new Uploads(
            stats.topic(),
            stats.partition(),
            segments.count(),
            segments.finishedBytes(),
            tookMs,
            backlog.segments(),
            backlog.bytes(),
            doomed,
            doomedBytes,
            0,
            null);
  }

  /** Null unless this broker leads. */
  Uploads stats() {
    if (!partition.isLeader() || log.isClosed()) {
      return null;
    }
    Uploads last = stats;
    long since = dueSinceMs;
    String error = uploads.error() != null ? uploads.error() : upkeep.error();
    return new Uploads(
        last.topic(),
        last.partition(),
        last.segments(),
        last.sizeBytes(),
        last.sizeComputationMs(),
        last.copyLagSegments(),
        last.copyLagBytes(),
        last.deleteLagSegments(),
        last.deleteLagBytes(),
        since == NEVER ? 0 : services.elapsedMs() - since,
        error);
  }
}
