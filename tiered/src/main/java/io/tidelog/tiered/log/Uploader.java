package io.tidelog.tiered.log;

import io.tidelog.metadata.Ids;
import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.replica.Partition;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.SegmentInfo;
import io.tidelog.tiered.metadata.RemoteSegment;
import java.io.IOException;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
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
  /** Each attempt reads its segment again, so repeated ones are spaced to this rate. */
  private static final long RETRY_BYTES_PER_MS = 2 << 10;

  private static final long MAX_PAUSE_MS = 300_000;

  private final Services services;
  private final PartitionLog log;
  private final RandomGenerator random;

  /** The upload in progress, or null. */
  private volatile Uuid current;

  /**
   * The last upload, if the store has failed it. Retries reuse it, so an outage adds no metadata.
   */
  private volatile Attempt failed;

  private record Attempt(RemoteLogSegmentMetadata segment, LogTier.Sealed checked) {}

  /** Only for the planner's thread, like the count. */
  private long nextAttemptMs = Long.MIN_VALUE;

  private int failures;

  /**
   * @param random for this object alone
   */
  Uploader(Services services, PartitionLog log, RandomGenerator random) {
    this.services = services;
    this.log = log;
    this.random = random;
  }

  /** It changes to null only on the planner's thread, after the list shows the outcome. */
  Uuid current() {
    return current;
  }

  boolean mayBegin() {
    return services.elapsedMs() >= nextAttemptMs;
  }

  void retryNow() {
    nextAttemptMs = Long.MIN_VALUE;
  }

  /** Uploads the segment with this index in a view. Completes on the planner's thread. */
  CompletableFuture<Void> upload(Partition leader, LogView view, int index) {
    int sizeBytes = LogTier.segmentsOf(view).get(index).sizeBytes();
    long pauseMs = Math.min(MAX_PAUSE_MS, sizeBytes / RETRY_BYTES_PER_MS);
    services.copyRate.record(sizeBytes); // The check reads it even if nothing is uploaded.
    return Services.on(
            services.copiers,
            () -> {
              LogTier.Sealed checked = LogTier.of(log).check(view, index);
              // So the epochs are those of these records.
              if (!leader.isStillLeader()) {
                throw new LogChangedException(
                    log.topicPartition() + " has changed before an upload");
              }
              return checked;
            })
        .thenCompose(this::upload)
        .whenCompleteAsync(
            (none, failure) -> {
              current = null;
              boolean isCorrupt =
                  failure != null && failure.getCause() instanceof CorruptLogException;
              failures = failed != null || isCorrupt ? failures + 1 : 0;
              nextAttemptMs = failures > 1 ? services.elapsedMs() + pauseMs : Long.MIN_VALUE;
            },
            services.planner);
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
        .thenCompose(custom ->
            services.metadata.write(
                new RemoteLogSegmentMetadataUpdate(
                    segment.remoteLogSegmentId(),
                    services.nowMs(),
                    custom,
                    RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                    services.nodeId())))
        .exceptionallyCompose(failure ->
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
    NavigableMap<Integer, Long> epochs = epochsFrom(base, checked.epochs());
    long first = Math.max(base, log.view().start());
    if (first >= checked.end()) {
      throw new LogChangedException("Retention has deleted " + checked.files());
    }
    if (epochs.isEmpty() || epochs.firstEntry().getValue() > first) {
      throw new IOException(
          checked.files() + " has records without a leader epoch, which cannot be tiered");
    }
    return new RemoteLogSegmentMetadata(
        newId(),
        base,
        checked.end() - 1,
        checked.files().newestMs(),
        services.nodeId(),
        services.nowMs(),
        checked.files().sizeBytes(),
        epochs,
        !checked.hasAborts());
  }

  synchronized RemoteLogSegmentId newId() {
    return new RemoteLogSegmentId(Services.idOf(log), Ids.next(random));
  }

  static NavigableMap<Integer, Long> epochsFrom(long base, List<EpochEntry> history) {
    NavigableMap<Integer, Long> epochs = new TreeMap<>();
    for (EpochEntry entry : history) {
      if (entry.startOffset() <= base) {
        epochs.clear();
      }
      epochs.put(entry.epoch(), Math.max(base, entry.startOffset()));
    }
    return epochs;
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
    Optional<CustomMetadata> custom;
    try {
      custom =
          services.changeStore(
              StoreWatch.Call.WRITE,
              segment,
              () -> services.manager.copyLogSegmentData(segment, data));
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
        .thenCompose(segments -> {
          Optional<RemoteSegment> known = segments.find(segment.remoteLogSegmentId().id());
          if (known.isEmpty()) {
            return services.metadata.write(segment);
          }
          if (Deleter.isMarked(known.get())) {
            // The deletion may miss the last object, and ignores announcements until it ends.
            Future<?> unused =
                services.timer.schedule(
                    () -> {
                      Future<?> unusedCheck = announceIfForgotten(segment);
                    },
                    services.setting(Tier.INTERVAL),
                    TimeUnit.MILLISECONDS);
          }
          return CompletableFuture.<Void>completedFuture(null);
        })
        .exceptionally(failure -> null); // Then only verify finds the objects.
  }

  private Object delete(RemoteLogSegmentMetadata segment) throws IOException {
    return services.changeStore(
        StoreWatch.Call.DELETE,
        segment,
        () -> {
          services.manager.deleteLogSegmentData(segment);
          return null;
        });
  }
}
