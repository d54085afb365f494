package io.tidelog.tiered.log;

import io.tidelog.objectstore.StoreWatch;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.StateFile;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ProducerSnapshot;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogView;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.jspecify.annotations.NullMarked;

/**
 * The offsets before a remote segment that are neither local nor remote. They are lost, or a
 * release before 0.7 has left out a segment that compaction had emptied. Once that local segment is
 * deleted, nothing tells the two apart. Only an empty remote segment lets every replica read past
 * such a gap.
 *
 * <p>The invariant: <b>a gap is filled only after the log has durably recorded it</b>, as given up,
 * or as skipped, which health reports. Only for the planner's thread.
 */
@NullMarked
final class RemoteGaps {
  final Job job;

  private final Services services;
  private final PartitionLog log;
  private final Uploader uploader;

  RemoteGaps(Services services, PartitionLog log, Uploader uploader) {
    this.services = services;
    this.log = log;
    this.uploader = uploader;
    this.job = new Job(services, log.topicPartition(), "the upload of an empty segment");
  }

  /** The gaps for which the store is known to have no object. */
  OffsetRanges find(LogView view, RemoteSegments remote, Lineage lineage) {
    List<OffsetRange> gaps = new ArrayList<>();
    long from = view.start();
    for (Lineage.Piece piece : lineage.pieces()) {
      if (from < piece.from()
          && piece.from() <= view.localStart()
          && log.epochAt(from) >= 0
          && services.relisting.isAbsent(remote, piece.from() - 1)) {
        gaps.add(new OffsetRange(from, piece.from()));
      }
      from = piece.to();
    }
    return OffsetRanges.of(gaps);
  }

  /**
   * Starts to fill the first gap that is given up, or that compaction may explain. Any other one
   * stays open, so that an operator can put its objects back.
   */
  void fillFirst(OffsetRanges gaps, RemoteSegments remote, Runnable filled) throws IOException {
    LogLosses losses = LogLosses.of(log);
    for (OffsetRange gap : gaps) {
      boolean mayBeCompacted = gap.end() <= services.compactedBelow(log);
      if (mayBeCompacted) {
        losses.skip(gap);
      }
      boolean isReported = losses.skipped().overlaps(gap.start(), gap.end());
      // A new follower takes the producer snapshot of the segment before the local start offset.
      if (losses.maySkip(gap)
          && (mayBeCompacted || !isReported)
          && gap.end() < log.view().localStart()) {
        CompletableFuture<?> unused =
            job.start(() -> fill(remote, gap).thenRunAsync(filled, services.planner));
        return;
      }
    }
  }

  private CompletableFuture<Void> fill(RemoteSegments remote, OffsetRange gap) {
    Services.check(LogLosses.of(log).maySkip(gap), "a gap is on record before it is filled", log);
    long from = gap.start();
    long to = gap.end();
    List<EpochEntry> epochs = LogTier.of(log).epochsBelow(to);
    Optional<RemoteLogSegmentMetadata> begun =
        remote.all().stream()
            .filter(one ->
                one.startOffset() == from && one.endOffset() == to - 1 && one.sizeBytes() == 0)
            .filter(one -> one.state() == RemoteLogSegmentState.COPY_SEGMENT_STARTED)
            .map(RemoteSegment::toKafka)
            .findFirst();
    RemoteLogSegmentMetadata segment = begun.orElseGet(() -> describe(gap, remote, epochs));
    return (begun.isPresent()
            ? CompletableFuture.<Void>completedFuture(null)
            : services.metadata.write(segment))
        .thenCompose(none -> Services.on(services.copiers, () -> copy(segment, epochs)))
        .thenCompose(custom ->
            services.metadata.write(
                new RemoteLogSegmentMetadataUpdate(
                    segment.remoteLogSegmentId(),
                    segment.eventTimestampMs(),
                    custom,
                    RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                    services.nodeId())));
  }

  /** It takes the times of the next segment, so that it does not delay retention. */
  private RemoteLogSegmentMetadata describe(
      OffsetRange gap, RemoteSegments remote, List<EpochEntry> epochs) {
    RemoteSegment next = remote.firstFrom(gap.end(), any -> true).orElseThrow();
    return new RemoteLogSegmentMetadata(
        uploader.newId(),
        gap.start(),
        gap.end() - 1,
        next.maxTimestampMs(),
        services.nodeId(),
        next.eventTimestampMs(),
        0,
        Uploader.epochsFrom(gap.start(), epochs),
        true);
  }

  private Optional<CustomMetadata> copy(RemoteLogSegmentMetadata segment, List<EpochEntry> epochs)
      throws IOException {
    StateFile empty = temporary(segment, SegmentFiles.LOG);
    StateFile snapshot = temporary(segment, SegmentFiles.SNAPSHOT);
    try {
      empty.replace(ByteBuffer.allocate(0));
      snapshot.replace(ProducerSnapshot.empty());
      LogSegmentData data =
          new LogSegmentData(
              empty.path(),
              empty.path(),
              empty.path(),
              Optional.empty(),
              snapshot.path(),
              EpochText.format(epochs));
      return services.changeStore(
          StoreWatch.Call.WRITE, segment, () -> services.manager.copyLogSegmentData(segment, data));
    } finally {
      empty.remove();
      snapshot.remove();
    }
  }

  /** Startup deletes it after a crash. */
  private StateFile temporary(RemoteLogSegmentMetadata segment, String suffix) {
    Path file = SegmentFiles.path(log.directory(), segment.startOffset(), suffix + ".tmp");
    return new StateFile(services.around.disk(), file, Integer.MAX_VALUE);
  }
}
