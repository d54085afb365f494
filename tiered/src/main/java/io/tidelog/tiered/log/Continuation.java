package io.tidelog.tiered.log;

import io.tidelog.config.ConfigLookup;
import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.producer.ProducerSnapshot;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogView;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Joins a local log that lacks records, or their epochs, to the remote log. */
final class Continuation {
  private static final Logger LOG = LoggerFactory.getLogger(Continuation.class);
  private static final Comparator<RemoteSegment> NEWEST =
      Comparator.comparingInt(RemoteSegment::lastEpoch).thenComparingLong(RemoteSegment::endOffset);
  private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

  private final Services services;

  Continuation(Services services) {
    this.services = services;
  }

  /**
   * For a follower. A segment may end in records that the leader has replaced, hence the attempts.
   */
  CompletableFuture<RemoteEnd> endOf(PartitionLog log, int leaderEpoch, long offset, int attempt) {
    return services
        .catchUp(log)
        .thenCompose(segments -> {
          List<RemoteSegment> holders =
              segments.finished().stream().filter(each -> each.holds(leaderEpoch, offset)).toList();
          return holders.isEmpty()
              ? CompletableFuture.failedFuture(
                  new IOException(
                      "No remote segment has offset %d in leader epoch %d"
                          .formatted(offset, leaderEpoch)))
              : download(holders.get(Math.floorMod(attempt, holders.size())));
        });
  }

  private CompletableFuture<RemoteEnd> download(RemoteSegment segment) {
    Counters counters = services.countersOf(segment.partition().topic());
    counters.buildAuxStateRequests.increment();
    return services.reader.submit(() -> {
      try {
        RemoteLogSegmentMetadata described = segment.toKafka();
        long end = segment.endOffset() + 1;
        ByteBuffer producers = services.reader.index(described, IndexType.PRODUCER_SNAPSHOT);
        ProducerSnapshot.check(Path.of(segment.id() + ".snapshot"), producers);
        ByteBuffer epochs = services.reader.index(described, IndexType.LEADER_EPOCH);
        return new RemoteEnd(end, EpochText.parse(epochs, end, segment.id()), producers);
      } catch (IOException e) {
        counters.buildAuxStateErrors.increment();
        services.isStoreSuspect = true;
        throw e;
      }
    });
  }

  /** For a leader that serves no client yet. */
  CompletableFuture<Void> settle(PartitionLog log, int leaderEpoch) {
    return services
        .catchUp(log)
        .thenCompose(segments ->
            (segments.isComplete() && segments.listedBelow() < 0)
                    || !services.relisting.isPossible()
                    || log.sizeBytes() > 0
                ? CompletableFuture.completedFuture(segments)
                : services.relisting.run(log, Long.MAX_VALUE).handle((count, failure) -> segments))
        .thenComposeAsync(segments -> settle(log, leaderEpoch, segments), services.local);
  }

  private CompletableFuture<Void> settle(
      PartitionLog log, int leaderEpoch, RemoteSegments segments) {
    RemoteSegment tip = segments.finished().stream().max(NEWEST).orElse(null);
    LogView view = log.view();
    boolean hasRemote = tip != null && tip.endOffset() >= view.start();
    if (LogTier.of(log).isHeld()
        && (hasRemote || view.start() < view.end() || services.relisting.isPossible())
        && !segments.isComplete()
        && !allowsUncleanElection(log)) {
      return CompletableFuture.failedFuture(
          new IOException(
              "It has lost its local log, and the list of its remote segments is incomplete. Check the store or restore __remote_log_metadata, or set unclean.leader.election.enable=true on the topic."));
    }
    if (!hasRemote) {
      return afterDeleted(log, leaderEpoch, segments);
    }
    if (tip.lastEpoch() > leaderEpoch) {
      return CompletableFuture.failedFuture(
          new IOException(
              "The remote log has leader epoch %d, but this leader has %d"
                  .formatted(tip.lastEpoch(), leaderEpoch)));
    }
    long remoteEnd = tip.endOffset() + 1;
    boolean hasTip = Lineage.sharedTo(log, tip) == remoteEnd;
    int ownEpoch = log.epochAt(view.end() - 1);
    boolean isEmpty = view.sizeBytes() == 0;
    if (hasTip
        ? !isEmpty || view.localStart() >= remoteEnd
        : ownEpoch > tip.lastEpoch()
            || (!isEmpty && view.localStart() >= remoteEnd && ownEpoch == tip.lastEpoch())) {
      return DONE; // This log has the remote records, or has replaced them in a later epoch.
    }
    // Offsets that it is known to have reached are not assigned again.
    long end = isEmpty && (hasTip || ownEpoch <= 0) ? Math.max(view.end(), remoteEnd) : remoteEnd;
    CompletableFuture<Void> restarted =
        download(tip)
            .thenCompose(remote ->
                Services.on(
                    services.local,
                    () -> {
                      LogTier.of(log).leadAfter(leaderEpoch, remote, end, hasTip);
                      LOG.warn(
                          "{} lacks records that the remote store has up to offset {}. Its local log ended at {}, and continues at {}.",
                          log.topicPartition(),
                          tip.endOffset(),
                          view.end(),
                          end);
                      Services.check(
                          log.view().end() >= remoteEnd,
                          "a leader continues after the remote log",
                          log);
                      return null;
                    }));
    // Other replicas can supply these records too, so the store need not be up.
    return hasTip && !Services.isSole(log) ? restarted.exceptionally(failure -> null) : restarted;
  }

  private boolean allowsUncleanElection(PartitionLog log) {
    ConfigurationsImage configs = services.cache.image().configs();
    return services
        .cache
        .configs()
        .allowsUncleanElection(
            configs,
            configs.configMapForResource(ConfigLookup.topic(log.topicPartition().topic())));
  }

  /** The offsets of deleted remote segments are not assigned again either. */
  private CompletableFuture<Void> afterDeleted(
      PartitionLog log, int leaderEpoch, RemoteSegments segments) {
    long end = segments.deletedBelow();
    if (log.view().sizeBytes() > 0 || log.view().end() >= end) {
      return DONE;
    }
    return Services.on(
        services.local,
        () -> {
          LogTier.of(log).leadAfter(leaderEpoch, new RemoteEnd(end, List.of(), null), end, false);
          log.advanceStart(end);
          return null;
        });
  }

  /** Restores lost leader epochs, which are what finds the remote segments. */
  CompletableFuture<Void> restoreEpochs(PartitionLog log, RemoteSegments segments) {
    LogView view = log.view();
    long begin = Math.min(LogTier.of(log).epochsBegin(), view.localStart());
    if (begin <= view.start()) {
      return DONE;
    }
    int firstEpoch = log.epochAt(LogTier.of(log).epochsBegin());
    return segments.finished().stream()
        .filter(each -> each.startOffset() < begin && each.endOffset() >= view.start())
        .filter(each ->
            firstEpoch < 0
                || (each.endOffset() < begin
                    ? each.lastEpoch() <= firstEpoch
                    : Lineage.sharedTo(log, each) > begin))
        .max(NEWEST)
        .map(each ->
            download(each)
                .thenCompose(remote ->
                    Services.<Void>on(
                        services.local,
                        () -> {
                          LogTier.of(log).restoreEpochs(remote);
                          return null;
                        })))
        .orElse(DONE);
  }

  /**
   * Whether the offsets between the remote and the local log are missing. No upload may pass them,
   * because nothing restores a gap between remote segments. The start of a log counts only if it
   * may be elsewhere.
   */
  boolean mustCloseGap(PartitionLog log, LogView view, Lineage lineage) {
    return remoteEnd(view, lineage) < view.localStart()
        && (lineage.last() != null || services.hasOtherSource(log));
  }

  private static long remoteEnd(LogView view, Lineage lineage) {
    return lineage.last() == null ? view.start() : lineage.last().to();
  }

  /** Has a replica restore first local segments that it lost before they were uploaded. */
  CompletableFuture<Void> closeGap(PartitionLog log, LogView view, Lineage lineage) {
    Lineage.Piece last = lineage.last();
    long from = remoteEnd(view, lineage);
    if (!mustCloseGap(log, view, lineage)) {
      return DONE;
    }
    CompletableFuture<RemoteEnd> before =
        last != null && from == last.segment().endOffset() + 1
            ? download(last.segment())
            : CompletableFuture.completedFuture(new RemoteEnd(from, List.of(), null));
    return before.thenCompose(remote ->
        Services.on(
            services.local,
            () -> {
              LOG.warn(
                  "{}: {} are neither local nor remote, and will be fetched from another replica or the backup",
                  log.topicPartition(),
                  new OffsetRange(from, view.localStart()).describe());
              LogTier.of(log).restoreFrom(remote, view);
              return null;
            }));
  }
}
