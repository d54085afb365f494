package io.tidelog.storage.recovery;

import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.TieredMarker;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogContents;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.ReplicaHost;
import io.tidelog.storage.log.Replication;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.txn.RecoveryReplay;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Opens the log in a partition directory.
 *
 * <p>After a clean shutdown it reads only the batches after each segment's last index entry. After
 * an unclean one, {@link LogRecovery} rereads the segments from the recovery point on. Leader
 * epochs, producer state and transaction indexes are then brought up to the log end offset.
 */
public final class LogOpener {
  private LogOpener() {}

  /** Opens the log in a directory that has not changed since it was listed. */
  public static PartitionLog open(
      PartitionLog.Identity identity,
      LogSurroundings around,
      LogSettings settings,
      KnownState known,
      Listing listing)
      throws IOException {
    boolean isReplica = around.host().replicaHost().isPresent();
    LostRanges lost =
        LostRanges.open(
            around.disk(),
            identity.directory(),
            listing.names(),
            isReplica,
            around.host()::repaired);
    if (around.host().hasCopy(identity.topicPartition(), settings)) {
      lost.expectCopy();
    }
    if (!lost.restores()) {
      return open(identity, around, settings, known, listing, lost);
    }
    Segment.Setting setting = around.segmentSetting(identity.directory(), settings);
    // No crash removes all files, so everything that the checkpoints know of is missing.
    boolean isGone =
        listing.logs().isEmpty() && !listing.names().contains(LeaderEpochCheckpoint.FILE_NAME);
    KnownState state = isGone ? known.durableTo(known.reached()) : known;
    if (isGone && !isReplica) {
      state = state.ofReplica(); // An older high watermark is no evidence against that.
    }
    Listing whole =
        MissingRanges.keepStart(
            listing,
            isReplica ? state.ofReplica() : state,
            setting,
            lost,
            isTiered(settings, listing));
    if (isGone && known.stop() != KnownState.Stop.CLEAN) {
      lost.doubtEnd(state.recoveryPoint());
    }
    return open(identity, around, settings, state, whole, lost);
  }

  private static PartitionLog open(
      PartitionLog.Identity identity,
      LogSurroundings around,
      LogSettings settings,
      KnownState known,
      Listing listing,
      LostRanges lost)
      throws IOException {
    Consumer<String> warnings = around.host()::repaired;
    PartitionDirectory directory = new PartitionDirectory(listing);
    KnownState saved = lost.isReplica() ? known.ofReplica() : known;
    long remoteStart =
        isTiered(settings, listing)
            ? TieredStart.of(LogStartOffsetResolver.resolve(directory, saved))
            : Long.MAX_VALUE;
    KnownState state =
        LogStartOffsetResolver.reconcile(
            directory, saved, isTiered(settings, listing), warnings, lost);
    TopicPartition partition = identity.topicPartition();
    Segment.Setting setting =
        around.segmentSetting(
            identity.directory(), settings, lost.watching(around.host()::repaired));
    // Only the remote log shows what a tiered log lacks before its first segment.
    long localFrom =
        isTiered(settings, listing) && !listing.logs().isEmpty() ? listing.logs().first() : 0;
    LossReport losses = new LossReport(around.disk(), identity, state, warnings, lost, localFrom);
    EpochRecovery epochRecovery = EpochRecovery.open(directory, warnings);
    if (known.stop() != KnownState.Stop.CLEAN && !listing.logs().isEmpty()) {
      epochRecovery.syncStart(around.disk(), listing.logs().first());
    }
    LeaderEpochs epochs = epochRecovery.epochs();
    LogProducers producers =
        new LogProducers(
            partition,
            ProducerSnapshots.among(listing.names(), around.disk(), identity.directory()));
    producers.setTiered(isTiered(settings, listing));
    long cutoffMs =
        settings.producerCutoffMs(around.host().clockCheck().loadMs(around.clock().millis()));
    producers.beginRecovery(cutoffMs);
    RecoveryReplay replay =
        new RecoveryReplay(producers, lost.isReplica() ? known.highWatermark() : Long.MAX_VALUE);
    TxnIndexRecovery aborted = new TxnIndexRecovery(producers, replay, warnings);
    for (long base : directory.bases(SegmentFiles.TXN_INDEX)) {
      if (listing.logs().contains(base)) {
        aborted.found(base);
      }
    }
    boolean mayHaveGaps = listing.logs().size() > 1 && mayHaveGaps(identity, around, settings);
    Map<Long, Long> indexed =
        mayHaveGaps ? MissingRanges.lastIndexedOffsets(setting, listing.logs()) : null;
    List<Segment> segments = openSegments(setting, listing.logs());
    try {
      Leftovers.remove(listing, state, losses, new LostMarkers(producers, segments));
      long end =
          new LogRecovery(
                  partition,
                  setting,
                  settings,
                  state,
                  segments,
                  epochs,
                  aborted,
                  replay,
                  losses,
                  around.host()::deleted)
              .run(directory);
      long start = Math.max(state.start(), segments.get(0).baseOffset());
      boolean isClean = state.stop() == KnownState.Stop.CLEAN;
      if (!isClean) {
        producers.removeTorn(state.recoveryPoint(), warnings);
        lost.crashedAt(end, around.host().hadSyncedDecisions(identity.directory()));
      }
      OffsetRange offsets = new OffsetRange(start, end);
      epochRecovery.complete(segments, offsets);
      long logStart = Math.min(start, remoteStart);
      if (logStart < start) { // Kafka writes no marker.
        new TieredMarker(around.disk(), identity.directory()).create();
      }
      epochs.truncateTo(end, logStart);
      epochs.advanceTo(logStart);
      aborted.check(segments, end);
      long highWatermark = end;
      if (lost.isReplica()) {
        // Not from the local start: a tiered log may have lost uncommitted first segments.
        highWatermark = Math.max(logStart, Math.min(known.highWatermark(), end));
        producers.commitTo(highWatermark);
      }
      producers.restoreAfter(replay, segments, offsets, cutoffMs, warnings);
      MissingRanges.findGaps(segments, start, indexed, lost, losses);
      lost.retain(new OffsetRange(logStart, end));
      boolean flushedCommits = flushedCommits(identity, around, settings);
      if (!isClean && known.highWatermark() > end) {
        losses.endsBelowHighWatermark(end, flushedCommits);
      }
      if (lost.restores()) {
        MissingRanges.checkEnd(lost, offsets, known, flushedCommits, epochRecovery.wasRead());
      }
      if (!lost.isReplica()) {
        lost.setSole(true, end);
      }
      epochRecovery.guessIfUnknown(segments, offsets, logStart, lost);
      long durableTo = isClean ? end : Math.min(state.recoveryPoint(), end);
      PartitionLog log =
          assemble(
              identity,
              around,
              settings,
              new LogContents(
                  segments, logStart, end, durableTo, epochs, producers, highWatermark, lost));
      LogHealing.of(log).skipUnavailable();
      if (isClean && mayHaveGaps) {
        lost.hasSegments(log.view()); // Kafka has left no list, and an idle log is never flushed.
      }
      return log;
    } catch (IOException | RuntimeException e) {
      for (Segment segment : segments) {
        segment.unpin();
      }
      throw e;
    }
  }

  /**
   * Returns a closed log for a directory with an unusable file. Nothing is changed on disk. The log
   * reports the offsets that the checkpoints have.
   */
  public static PartitionLog unread(
      PartitionLog.Identity identity,
      LogSurroundings around,
      LogSettings settings,
      KnownState known,
      IOException why)
      throws IOException {
    long start = Math.max(0, known.start());
    long end = Math.max(start, known.recoveryPoint());
    Path directory = identity.directory();
    Segment.Setting setting = around.segmentSetting(directory, settings);
    LogContents contents =
        new LogContents(
            List.of(Segment.unread(setting, start)),
            start,
            end,
            known.recoveryPoint(),
            LeaderEpochs.lost(new LeaderEpochCheckpoint(around.disk(), directory)),
            new LogProducers(
                identity.topicPartition(),
                ProducerSnapshots.among(List.of(), around.disk(), directory)),
            end,
            LostRanges.inMemory());
    PartitionLog log = assemble(identity, around, settings, contents);
    log.abandon(why);
    return log;
  }

  /** Makes a log of valid contents. It is a replica if its host has replicas. */
  public static PartitionLog assemble(
      PartitionLog.Identity identity,
      LogSurroundings around,
      LogSettings settings,
      LogContents contents) {
    Optional<ReplicaHost> host = around.host().replicaHost();
    return new PartitionLog(
        identity,
        around,
        settings,
        contents,
        log ->
            host.isPresent()
                ? new LogReplica(log, around.clock(), host.get())
                : new Replication.SingleCopy(),
        LogHealing::begin);
  }

  /** Whether the run that crashed had flushed the records below its high watermark. */
  private static boolean flushedCommits(
      PartitionLog.Identity identity, LogSurroundings around, LogSettings settings) {
    // In fsync mode a follower that catches up raises its high watermark before it flushes.
    return around
        .host()
        .replicaHost()
        .map(host -> settings.durability() == Durability.FSYNC && !host.forcesFsync())
        .orElseGet(
            () -> around.host().hadSyncedCommits(identity.directory(), identity.topicPartition()));
  }

  private static boolean isTiered(LogSettings settings, Listing listing) {
    return settings.isTiered() || listing.names().contains(TieredMarker.FILE_NAME);
  }

  private static boolean mayHaveGaps(
      PartitionLog.Identity identity, LogSurroundings around, LogSettings settings) {
    TopicPartition partition = identity.topicPartition();
    return RecoveryRules.mayHaveGaps(partition, settings.compacts(), Map.of())
        || around.host().hadAllowedGaps(partition);
  }

  private static List<Segment> openSegments(Segment.Setting setting, NavigableSet<Long> baseOffsets)
      throws IOException {
    List<Segment> segments = new ArrayList<>();
    for (long baseOffset : baseOffsets) {
      segments.add(
          baseOffset < baseOffsets.last()
              ? Segment.open(setting, baseOffset)
              : Segment.openActive(setting, baseOffset));
    }
    return segments;
  }
}
