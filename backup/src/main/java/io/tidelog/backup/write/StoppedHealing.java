package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogId;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.healing.HealingRound;
import io.tidelog.healing.RestoreSource;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.image.MetadataImage;

/** Heals the logs of a stopped single node from its backup, as the running node would. */
public record StoppedHealing(
    Disk disk,
    List<Path> directories,
    ServerSettings settings,
    Archive archive,
    InstantSource clock) {

  /**
   * What the backup has for one log.
   *
   * @param restored in a plan, the lost offsets that the backup covers
   * @param isUndecided whether it may have more, and could not be read or gave no proof
   */
  public record Result(TopicPartition partition, List<OffsetRange> restored, boolean isUndecided) {}

  /**
   * @param restores false for a plan. Recovery writes even then, so the disk should keep changes in
   *     memory.
   */
  public List<Result> run(boolean restores) throws IOException {
    for (Path directory : directories) {
      // Recovery may truncate a log, and the node must begin new leader epochs after it.
      if (!disk.exists(directory.resolve(CleanShutdownMarker.FILE_NAME))) {
        throw new IOException(
            directory
                + " was not shut down cleanly. Start the node, which heals itself from its backup.");
      }
    }
    List<Result> results = new ArrayList<>();
    Queue<Runnable> reads = new ArrayDeque<>();
    try (LogStore store =
        StoppedDirectory.open(disk, directories, settings, true, clock, (kind, sentence) -> {})) {
      MetadataImage image = StoppedDirectory.imageOf(disk, store);
      NodeIdentity node = IdentityFiles.read(disk, directories, OptionalInt.empty()).orElseThrow();
      store.brokerEpoch().registeredAs(image.cluster().brokerEpoch(node.nodeId()));
      Claim own =
          new Claim(
              0, 0, node.clusterId(), node.nodeId(), "", true, Claim.directoriesOf(node, image));
      Ownership ownership =
          new Ownership(Ownership.Use.BACKUP, archive.location(), disk, directories);
      NewestPoint newest =
          new NewestPoint(
              archive, ownership::storedNumber, point -> ownership.isOwn(point.claim(), own, node));
      if (newest.get().isEmpty()) {
        throw new IOException(archive.location() + " has no restore point");
      }
      for (LogId id : Source.logsOf(image)) {
        PartitionLog log = store.find(id.partition()).orElse(null);
        // Only a running node knows which offsets of a tiered log are remote.
        if (log != null && !log.isClosed() && !log.settings().isTiered()) {
          int epoch = image.topics().getPartition(id.topicId(), id.index()).leaderEpoch;
          LogHealing.of(log).findDamage();
          if (!LogHealing.of(log).ranges().isEmpty()) {
            RestoreSource source =
                new BackupSource(newest, log, reads::add, store.surroundings().scheduler());
            CompletableFuture<Result> result =
                restores
                    ? heal(log, source, Math.max(epoch, log.latestEpoch()))
                    : plan(log, source);
            while (!reads.isEmpty()) {
              reads.remove().run();
            }
            results.add(result.join());
          }
        }
      }
    } catch (CompletionException e) {
      throw new IOException(e.getCause().getMessage(), e);
    }
    return results;
  }

  private static CompletableFuture<Result> plan(PartitionLog log, RestoreSource source) {
    return source
        .offsets()
        .thenApply(stored ->
            new Result(
                log.topicPartition(),
                stored == null
                    ? List.of()
                    : OffsetRanges.of(LogHealing.of(log).ranges()).intersect(List.of(stored)),
                stored == null));
  }

  private static CompletableFuture<Result> heal(
      PartitionLog log, RestoreSource source, int leaderEpoch) throws IOException {
    List<OffsetRange> before = LogHealing.of(log).ranges();
    LogHealing.of(log).beginLeading(leaderEpoch);
    HealingRound round = new HealingRound(log, List.of());
    return round
        .restore()
        .thenCompose(none -> round.restoreFrom(List.of(source), leaderEpoch))
        .thenApply(none -> {
          List<OffsetRange> restored = OffsetRanges.of(before).minus(LogHealing.of(log).ranges());
          return new Result(
              log.topicPartition(),
              OffsetRanges.of(restored).from(log.view().start()),
              !round.undecided().isEmpty());
        });
  }
}
