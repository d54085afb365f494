package io.tidelog.tiered.log;

import io.tidelog.checkpoint.EpochEntry;
import io.tidelog.config.TierPolicy;
import io.tidelog.log.LogChangedException;
import io.tidelog.log.LogTier;
import io.tidelog.log.LogView;
import io.tidelog.log.PartitionLog;
import io.tidelog.log.SegmentInfo;
import io.tidelog.metadata.Ids;
import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.replica.Partition;
import io.tidelog.segment.SegmentFiles;
import io.tidelog.tiered.metadata.RemoteSegment;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/** Copies the sealed segments of one partition to the store, oldest first and one at a time. */
final class Uploader {
  private final Services services;
  private final PartitionLog log;
  private final RandomGenerator random;
  private final Runnable uploaded;

  /** The upload in progress, or null. */
  private volatile Uuid current;

  /**
   * The last upload, if the store has failed it. Retries reuse it, so an outage adds no metadata.
   */
  private volatile Attempt failed;

  private record Attempt(RemoteLogSegmentMetadata segment, LogTier.Sealed checked) {}

  /** The segments that are due. */
  record Backlog(int first, int segments, long bytes) {}

  /**
   * @param random for this object alone
   * @param uploaded runs after each segment
   */
  Uploader(Services services, PartitionLog log, RandomGenerator random, Runnable uploaded) {
    this.services = services;
    this.log = log;
    this.random = random;
    this.uploaded = uploaded;
  }

  boolean isUploading(RemoteSegment segment) {
    return segment.id().equals(current);
  }

  /**
   * The sealed and stable segments with offsets from this one on, as far as the copy lag allows.
   */
  Backlog backlog(LogView view, long from, TierPolicy policy) throws IOException {
    List<SegmentInfo> segments = LogTier.segmentsOf(view);
    long laterBytes = view.sizeBytes();
    int first = -1;
    int count = 0;
    long bytes = 0;
    for (int i = 0;
        i + 1 < segments.size() && policy.isEnabled() && !policy.isCopyDisabled();
        i++) {
      SegmentInfo segment = segments.get(i);
      long end = segments.get(i + 1).baseOffset();
      laterBytes -= segment.sizeBytes();
      if (end <= Math.max(from, view.start())
          || (segment.sizeBytes() == 0 && Services.isSole(log))) {
        continue;
      }
      if (end > view.stable() || !hasLagged(segment, laterBytes, policy)) {
        break;
      }
      first = count++ == 0 ? i : first;
      bytes += segment.sizeBytes();
    }
    return new Backlog(first, count, bytes);
  }

  private boolean hasLagged(SegmentInfo segment, long laterBytes, TierPolicy policy)
      throws IOException {
    long lagMs = policy.copyLagMs();
    long lagBytes = policy.copyLagBytes();
    if (lagMs == 0 || (lagMs < 0 && lagBytes < 0) || (lagBytes >= 0 && laterBytes >= lagBytes)) {
      return true;
    }
    long ageMs = services.nowMs() - newestMs(segment);
    return lagMs > 0 && (ageMs >= lagMs || ageMs < 0); // A future timestamp must not fill the disk.
  }

  private static long newestMs(SegmentInfo segment) throws IOException {
    return segment.maxTimestamp() >= 0 ? segment.maxTimestamp() : segment.modifiedMs();
  }

  /**
   * Uploads until nothing is due, the quota is used up or the leadership ends.
   *
   * @param isWanted false once the policy has changed
   */
  CompletableFuture<Void> run(
      Partition leader, long from, TierPolicy policy, BooleanSupplier isWanted) {
    CompletableFuture<Void> done = new CompletableFuture<>();
    next(leader, from, policy, isWanted, done);
    return done;
  }

  private void next(
      Partition leader,
      long from,
      TierPolicy policy,
      BooleanSupplier isWanted,
      CompletableFuture<Void> done) {
    CompletableFuture<?> unused =
        Services.on(
                services.copiers,
                () -> isWanted.getAsBoolean() ? prepare(leader, from, policy) : null)
            .thenCompose(
                checked ->
                    checked == null
                        ? CompletableFuture.completedFuture(null)
                        : upload(checked).thenApply(none -> checked))
            .whenComplete(
                (checked, failure) -> {
                  current = null;
                  if (failure != null) {
                    done.completeExceptionally(failure);
                  } else if (checked == null) {
                    done.complete(null);
                  } else {
                    uploaded.run();
                    next(leader, checked.end(), policy, isWanted, done);
                  }
                });
  }

  /** Null if there is nothing to do now. */
  private LogTier.Sealed prepare(Partition leader, long from, TierPolicy policy)
      throws IOException {
    LogView view = log.view();
    Backlog backlog = backlog(view, from, policy);
    if (backlog.segments == 0 || services.copyRate.isExceeded(services.elapsedMs())) {
      return null;
    }
    LogTier.Sealed checked = log.tier().check(view, backlog.first);
    return leader.isStillLeader() ? checked : null; // So the epochs are those of these records.
  }

  private CompletableFuture<Void> upload(LogTier.Sealed checked) {
    Attempt last = failed;
    failed = null;
    boolean isRetry =
        last != null
            && last.checked.end() == checked.end()
            && last.checked.isCurrent().getAsBoolean()
            && isStarted(last.segment);
    Attempt attempt;
    try {
      attempt = isRetry ? last : new Attempt(describe(checked), checked);
    } catch (IOException e) {
      return CompletableFuture.failedFuture(e);
    }
    RemoteLogSegmentMetadata segment = attempt.segment;
    current = segment.remoteLogSegmentId().id();
    return (isRetry
            ? CompletableFuture.<Void>completedFuture(null)
            : services.metadata.write(segment))
        .thenCompose(none -> copyAndFinish(attempt));
  }

  private CompletableFuture<Void> copyAndFinish(Attempt attempt) {
    RemoteLogSegmentMetadata segment = attempt.segment;
    return Services.on(services.copiers, () -> copy(attempt))
        .thenCompose(
            custom ->
                services.metadata.write(
                    new RemoteLogSegmentMetadataUpdate(
                        segment.remoteLogSegmentId(),
                        services.nowMs(),
                        custom,
                        RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                        services.nodeId())))
        .exceptionallyCompose(
            failure ->
                announceIfForgotten(segment)
                    .thenCompose(none -> CompletableFuture.failedFuture(failure)));
  }

  private boolean isStarted(RemoteLogSegmentMetadata segment) {
    return services
        .metadata
        .segments(segment.topicIdPartition())
        .flatMap(all -> all.find(segment.remoteLogSegmentId().id()))
        .filter(known -> known.state() == RemoteLogSegmentState.COPY_SEGMENT_STARTED)
        .isPresent();
  }

  private RemoteLogSegmentMetadata describe(LogTier.Sealed checked) throws IOException {
    long base = checked.files().baseOffset();
    TreeMap<Integer, Long> epochs = new TreeMap<>();
    for (EpochEntry entry : checked.epochs()) {
      if (entry.startOffset() <= base) {
        epochs.clear();
      }
      epochs.put(entry.epoch(), Math.max(base, entry.startOffset()));
    }
    long first = Math.max(base, log.view().start());
    if (first >= checked.end()) {
      throw new LogChangedException("Retention has deleted " + checked.files());
    }
    if (epochs.isEmpty() || epochs.firstEntry().getValue() > first) {
      throw new IOException(
          checked.files() + " has records without a leader epoch, which cannot be tiered");
    }
    return new RemoteLogSegmentMetadata(
        new RemoteLogSegmentId(Services.idOf(log), Ids.next(random)),
        base,
        checked.end() - 1,
        newestMs(checked.files()),
        services.nodeId(),
        services.nowMs(),
        checked.files().sizeBytes(),
        epochs,
        !checked.hasAborts());
  }

  private Optional<CustomMetadata> copy(Attempt attempt) throws IOException {
    RemoteLogSegmentMetadata segment = attempt.segment;
    LogTier.Sealed checked = attempt.checked;
    SegmentInfo files = checked.files();
    LogSegmentData data =
        new LogSegmentData(
            files.path(SegmentFiles.LOG),
            files.path(SegmentFiles.OFFSET_INDEX),
            files.path(SegmentFiles.TIME_INDEX),
            checked.hasAborts()
                ? Optional.of(files.path(SegmentFiles.TXN_INDEX))
                : Optional.empty(),
            checked.snapshot(),
            EpochText.format(checked.epochs()));
    Counters counters = services.countersOf(log.topicPartition().topic());
    counters.copyRequests.increment();
    services.copyRate.record(segment.segmentSizeInBytes(), services.elapsedMs());
    Optional<CustomMetadata> custom;
    try {
      custom = services.changeStore(() -> services.manager.copyLogSegmentData(segment, data));
    } catch (IOException e) {
      requireCurrent(checked);
      counters.copyErrors.increment();
      failed = attempt;
      throw e;
    }
    requireCurrent(checked); // Otherwise the store may have read other files under these names.
    long maxBytes = services.setting("remote.log.metadata.custom.metadata.max.bytes");
    if (custom.isPresent() && custom.get().value().length > maxBytes) {
      counters.copyErrors.increment();
      failed = attempt;
      // Only this metadata may find the objects, and it cannot be recorded.
      delete(
          segment.createWithUpdates(
              new RemoteLogSegmentMetadataUpdate(
                  segment.remoteLogSegmentId(),
                  services.nowMs(),
                  custom,
                  RemoteLogSegmentState.COPY_SEGMENT_STARTED,
                  services.nodeId())));
      throw new IOException(
          "The plugin returned %d bytes of metadata, but remote.log.metadata.custom.metadata.max.bytes is %d"
              .formatted(custom.get().value().length, maxBytes));
    }
    counters.copyBytes.add(segment.segmentSizeInBytes());
    return custom;
  }

  private static void requireCurrent(LogTier.Sealed checked) throws LogChangedException {
    if (!checked.isCurrent().getAsBoolean()) {
      throw new LogChangedException(checked.files() + " was deleted or replaced during its upload");
    }
  }

  /**
   * Another leader may have deleted the segment before a slow upload wrote its objects. As an
   * unfinished upload, it is deleted again.
   */
  private CompletableFuture<Void> announceIfForgotten(RemoteLogSegmentMetadata segment) {
    return services
        .catchUp(log)
        .thenCompose(
            segments ->
                segments.find(segment.remoteLogSegmentId().id()).isPresent()
                    ? CompletableFuture.<Void>completedFuture(null)
                    : services.metadata.write(segment))
        .exceptionally(failure -> null); // Then only verify finds the objects.
  }

  private Object delete(RemoteLogSegmentMetadata segment) throws IOException {
    return services.changeStore(
        () -> {
          services.manager.deleteLogSegmentData(segment);
          return null;
        });
  }
}
