package io.tidelog.tiered.log;

import io.tidelog.config.TierPolicy;
import io.tidelog.metrics.RemoteProbe.Uploads;
import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.random.RandomGenerator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries out the plans for one local replica of a tiered partition. Uploads, deletions and checks
 * are separate jobs, so that a store that hangs holds up no retention. Only for the planner's
 * thread, apart from {@link #stats} and {@link #storeError}.
 */
final class TieredLog {
  private static final Logger LOG = LoggerFactory.getLogger(TieredLog.class);
  private static final long NEVER = Long.MAX_VALUE;
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  /**
   * What a leader has last measured.
   *
   * @param dueSinceMs since when an upload is due and none has finished
   */
  private record Measured(
      long segments,
      long bytes,
      long tookMs,
      TierPlanner.Backlog backlog,
      long doomed,
      long doomedBytes,
      long dueSinceMs) {
    static final Measured NOTHING =
        new Measured(0, 0, 0, new TierPlanner.Backlog(-1, 0, 0), 0, 0, NEVER);

    Measured dueSince(long ms) {
      return new Measured(segments, bytes, tookMs, backlog, doomed, doomedBytes, ms);
    }
  }

  private final Services services;
  private final Continuation continuation;
  private final Deleter deleter;
  private final PartitionLog log;
  private final Uploader uploader;
  private final Job upkeep;
  private final Job uploads;
  private final Job deletions;
  private final Job relisting;
  private final CopyCheck copies;
  private final RemoteGaps gaps;

  private Partition partition;
  private long seenActiveBase = -1;
  private boolean wasTurningOff;

  /** When waiting work is tried again before the next round. */
  private long retryAtMs = NEVER;

  private final Backoff backoff = new Backoff(Tier.TICK_MS);

  /** Old records expire as they arrive, and would each get a segment. */
  private long nextRollMs = Long.MIN_VALUE;

  /** Null unless this broker leads. */
  private volatile Measured measured;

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
    this.uploader = new Uploader(services, log, random);
    this.gaps = new RemoteGaps(services, log, uploader);
    this.upkeep = new Job(services, log.topicPartition(), "the retention of the tiered log");
    this.uploads = new Job(services, log.topicPartition(), "an upload");
    this.deletions = new Job(services, log.topicPartition(), "the deletion of remote segments");
    this.relisting = new Job(services, log.topicPartition(), "listing its remote segments again");
    this.copies =
        new CopyCheck(
            services, log.topicPartition(), () -> services.planner.execute(this::retrySoon));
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
    measured = !now.isLeader() ? null : Objects.requireNonNullElse(measured, Measured.NOTHING);
    if (hasChanged || (activeBase() != seenActiveBase && uploads.error() == null)) {
      retrySoon();
    }
    if (isRound || services.elapsedMs() >= retryAtMs) {
      CompletableFuture<?> unused = upkeep.start(this::keep);
    }
  }

  /** Whether a tick between rounds has anything to do, now or later. */
  boolean awaitsTick(Partition now) {
    return now != partition
        || isTurningOff(log) != wasTurningOff
        || activeBase() != seenActiveBase
        || retryAtMs != NEVER;
  }

  /** Whether a log is no longer tiered, but still starts in the remote store. */
  static boolean isTurningOff(PartitionLog log) {
    LogView view = log.view();
    return !log.settings().isTiered() && view.start() < view.localStart();
  }

  /** Why this replica cannot rely on the store; null if it can. */
  String storeError() {
    if (!log.settings().isTiered()) {
      return null;
    }
    if (LogTier.of(log).isHeld() && upkeep.error() != null) {
      return "%s serves no client: %s".formatted(log.topicPartition(), upkeep.error());
    }
    if (relisting.error() != null) {
      return "the list of the remote segments of %s is incomplete, and consumers wait: %s"
          .formatted(log.topicPartition(), relisting.error());
    }
    return copies.job.error() == null
        ? null
        : "This node cannot read segments that are listed as uploaded, so it keeps their local copies. All nodes must share one store. The broker's log names the segments.";
  }

  /** Does all that is due now. */
  CompletableFuture<Void> runNow() {
    nextRollMs = Long.MIN_VALUE;
    uploader.retryNow();
    CompletableFuture<Void> done = upkeep.idle();
    for (int pass = 0; pass < 5; pass++) { // Upload, check, roll and upload, check, delete.
      done =
          done.thenComposeAsync(none -> upkeep.start(this::keep), services.planner)
              .thenCompose(none -> relisting.idle())
              .thenCompose(none -> gaps.job.idle())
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
    backoff.reset();
    retryAtMs = Long.MIN_VALUE;
    log.markChanged();
  }

  private void retryLater() {
    long pauseMs = backoff.nextMs(services.setting(Tier.INTERVAL));
    retryAtMs = Math.min(retryAtMs, services.elapsedMs() + pauseMs);
    log.markChanged();
  }

  private void setDue(boolean isDue) {
    Measured last = measured;
    if (last != null) {
      measured = last.dueSince(isDue ? Math.min(last.dueSinceMs, services.elapsedMs()) : NEVER);
    }
  }

  private interface Step<T> {
    CompletableFuture<Void> apply(T input) throws IOException;
  }

  /** Continues on the planner's thread. */
  private <T> CompletableFuture<Void> then(CompletableFuture<T> before, Step<T> step) {
    return before
        .thenCompose(input -> Services.on(services.planner, () -> step.apply(input)))
        .thenCompose(next -> next);
  }

  private CompletableFuture<?> keep() {
    Partition role = partition;
    retryAtMs = NEVER;
    seenActiveBase = activeBase();
    CompletableFuture<Void> settled =
        LogTier.of(log).isHeld() && role.isLeader()
            ? continuation.settle(log, role.leaderEpoch()).thenRun(() -> LogTier.of(log).release())
            : DONE;
    return then(
            settled.thenCompose(none -> services.catchUp(log)),
            remote -> LogTier.of(log).isHeld() ? DONE : keep(role, remote))
        .whenCompleteAsync(
            (none, failure) -> {
              if (failure != null) {
                retryLater();
                setDue(true); // No upload can begin.
              }
            },
            services.planner);
  }

  private CompletableFuture<Void> keep(Partition role, RemoteSegments remote) throws IOException {
    long start = TierPlanner.startAfterDeletions(log.view(), remote);
    if (start > log.view().start()) {
      log.advanceStart(start);
    }
    return then(continuation.restoreEpochs(log, remote), none -> apply(role, remote));
  }

  /** The view must be older than the lineage, which may otherwise be that of other records. */
  private TierPlanner plan(LogView view, Lineage lineage, TierPolicy policy) {
    List<OffsetRange> awaited = LogHealing.of(log).awaited();
    return new TierPlanner(
        new TierPlanner.Facts(
            view.offsets(),
            LogTier.segmentsOf(view),
            view.sizeBytes(),
            services.node.store().expiry().retentionOf(log),
            policy,
            lineage,
            Services.isSole(log) && awaited.isEmpty(),
            services.compactedBelow(log),
            awaited,
            LogHealing.of(log)::isLost,
            uploader.current(),
            services.nowMs(),
            services.expiryMs()));
  }

  /** A damaged segment is left out, and so uploaded again, if the local log has all its records. */
  private Lineage lineageOf(RemoteSegments remote) {
    LogView view = log.view();
    return new Lineage(
        log,
        remote.finished(),
        one ->
            copies.isDamaged(one)
                && Math.max(one.startOffset(), view.start()) >= view.localStart());
  }

  private TierPolicy policy() {
    return services
        .cache
        .configs()
        .tierPolicy(services.cache.image().configs(), log.topicPartition().topic());
  }

  private CompletableFuture<Void> apply(Partition role, RemoteSegments remote) throws IOException {
    long beganMs = services.elapsedMs();
    TierPolicy policy = policy();
    boolean isTiered = policy.isEnabled() && log.settings().isTiered();
    LogView before = log.view();
    Lineage lineage = lineageOf(remote);
    if (!policy.isEnabled() && policy.deletesOnDisable()) {
      LogTier.of(log).dropRemote();
    }
    boolean isUnlisted = isTiered && services.relisting.isNeeded(before, remote, lineage);
    if (isUnlisted) {
      CompletableFuture<?> unused =
          relisting.start(
              () -> services.relisting.run(log).thenRunAsync(this::retrySoon, services.planner));
    } else {
      relisting.clearError();
    }
    if (isTiered && remote.isComplete() && !isUnlisted) {
      CompletableFuture<Void> gap = continuation.closeGap(log, before, lineage);
      if (!gap.isDone() || gap.isCompletedExceptionally()) {
        return gap;
      }
    }
    // While it restores ranges, their records may not have expired.
    boolean isRestoring = LogHealing.of(log).holdsProducers();
    if (isTiered && role.isStillLeader() && !isRestoring) {
      Optional<Verdict> expired =
          plan(log.view(), lineage, policy)
              .expired(end -> services.node.store().expiry().mayExpire(log, end));
      expired.ifPresent(last -> log.logStart().plan(last.endOffset()));
      if (expired.isPresent() && log.logStart().hasPlan()) {
        // The queued partitions plan first, and share the write of the checkpoint.
        return then(DONE, none -> expire(expired.get(), role, remote));
      }
    }
    LogView view = log.view();
    if (before.hasRetiredSegment()) {
      retryLater();
      return DONE;
    }
    TierPlanner plan = plan(view, lineage, policy);
    boolean isWaiting = (isTiered && offload(plan, lineage, view)) || isUnlisted;
    OffsetRanges absent =
        isTiered && role.isStillLeader() ? gaps.find(before, remote, lineage) : OffsetRanges.NONE;
    LogLosses.of(log).setRemoteGaps(absent);
    if (!policy.isCopyDisabled()) {
      gaps.fillFirst(absent, remote, this::retrySoon);
    }
    if (role.isStillLeader()) {
      isWaiting |= isTiered && !policy.isCopyDisabled() && plan.uploadedTo() < seenActiveBase;
      lead(role, remote, plan(log.view(), lineage, policy), isTiered, beganMs);
    } else {
      setDue(false);
      uploads.clearError();
    }
    if (isWaiting) {
      retryLater();
    }
    return DONE;
  }

  private CompletableFuture<Void> expire(Verdict last, Partition role, RemoteSegments remote)
      throws IOException {
    log.logStart().applyPlan();
    LOG.info(
        "{}: the log now starts at offset {} because of {}",
        log.topicPartition(),
        log.view().start(),
        last.reason() == Verdict.Reason.SIZE ? "retention.bytes" : "retention.ms");
    return apply(role, remote);
  }

  /** Returns whether expired segments wait for their upload. */
  private boolean offload(TierPlanner plan, Lineage lineage, LogView view) throws IOException {
    TierPlanner.Offload offload = plan.offload().orElse(null);
    if (offload == null) {
      copies.job.clearError();
      return false;
    }
    long found = copies.foundTo(lineage, view.localStart(), offload.removableTo());
    int deleted = LogTier.of(log).deleteLocalBelow(found, view);
    if (deleted > 0) {
      LOG.info(
          "{}: deleted {} local segment(s) below offset {}",
          log.topicPartition(),
          deleted,
          log.view().localStart());
    }
    if (plan.rolls(offload, deleted) && services.elapsedMs() >= nextRollMs) {
      log.rollIfNotEmpty();
      long intervalMs = services.setting("log.retention.check.interval.ms");
      nextRollMs = services.elapsedMs() + Math.min(intervalMs, NEVER / 2);
    }
    return log.view().localStart() < offload.expiredTo();
  }

  private void lead(
      Partition role, RemoteSegments remote, TierPlanner plan, boolean isTiered, long beganMs)
      throws IOException {
    TierPlanner.Backlog backlog = plan.backlog();
    List<RemoteSegment> doomed =
        remote.all().stream().filter(one -> Deleter.isMarked(one) || plan.isDoomed(one)).toList();
    if (measured != null) {
      measured =
          new Measured(
              remote.count(),
              remote.finishedBytes(),
              services.elapsedMs() - beganMs,
              backlog,
              doomed.size(),
              doomed.stream().mapToLong(RemoteSegment::sizeBytes).sum(),
              measured.dueSinceMs);
    }
    setDue(backlog.segments() > 0);
    if (backlog.segments() == 0 || !isTiered) {
      uploads.clearError();
    } else if (uploader.mayBegin()) {
      services.uploadQueue.add(log, () -> startUploads(role, remote));
    }
    // Asked again, because a follower's log may have been truncated during these decisions.
    Set<RemoteSegment> marked = role.isStillLeader() ? Set.copyOf(doomed) : Set.of();
    CompletableFuture<?> unused = deletions.start(() -> deleter.run(remote, marked::contains));
  }

  private void startUploads(Partition role, RemoteSegments remote) {
    if (role.isStillLeader() && !log.isClosed()) {
      CompletableFuture<?> unused = uploads.start(() -> upload(role, remote));
    }
  }

  /** Uploads until nothing is due, the quota is used up or the leadership ends. */
  private CompletableFuture<Void> upload(Partition role, RemoteSegments remote) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    try {
      uploadNext(role, remote, done);
    } catch (IOException e) {
      done.completeExceptionally(e);
    }
    return done;
  }

  private void uploadNext(Partition role, RemoteSegments remote, CompletableFuture<Void> done)
      throws IOException {
    LogView view = log.view();
    Lineage lineage = lineageOf(remote);
    TierPlanner.Backlog backlog = plan(view, lineage, policy()).backlog();
    // A list that cannot be completed shows no gap, and must not fill the disk.
    boolean awaitsGap =
        (remote.isComplete() || services.relisting.isPossible())
            && continuation.mustCloseGap(log, view, lineage);
    if (backlog.segments() == 0 || awaitsGap || !role.isStillLeader() || !uploader.mayBegin()) {
      done.complete(null);
      return;
    }
    CompletableFuture<?> unused =
        then(
                uploader.upload(role, view, backlog.first()),
                none -> {
                  setDue(false);
                  uploads.clearError();
                  retrySoon();
                  if (services.uploadQueue.isFree()) {
                    uploadNext(role, remote, done);
                  } else {
                    done.complete(null);
                  }
                  return DONE;
                })
            .exceptionally(failure -> {
              done.completeExceptionally(failure);
              return null;
            });
  }

  /** Null unless this broker leads. */
  Uploads stats() {
    Measured last = measured;
    return last == null || log.isClosed()
        ? null
        : new Uploads(
            log.topicPartition().topic(),
            log.topicPartition().partition(),
            last.segments,
            last.bytes,
            last.tookMs,
            last.backlog.segments(),
            last.backlog.bytes(),
            last.doomed,
            last.doomedBytes,
            last.dueSinceMs == NEVER ? 0 : services.elapsedMs() - last.dueSinceMs,
            uploads.error() != null ? uploads.error() : upkeep.error());
  }
}
