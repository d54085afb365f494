package io.tidelog.coordinator.share;

import io.tidelog.config.Printable;
import io.tidelog.disk.Disk;
import io.tidelog.replica.Partition;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.StateBatch;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops the stored share state of records that a log has lost, because new records reuse their
 * offsets.
 *
 * <p>Its invariant: <b>state of a leader epoch covers no offset after the end of that epoch.</b> A
 * read in a later epoch makes the coordinator forget the earlier one, so this check comes first.
 */
record TruncatedState(
    StateClient client,
    Surroundings around,
    boolean isInCluster,
    String group,
    Uuid topicId,
    Partition source) {
  private static final Logger LOG = LoggerFactory.getLogger(TruncatedState.class);
  private static final CompletableFuture<Errors> DONE =
      CompletableFuture.completedFuture(Errors.NONE);

  /**
   * Kafka and release 0.3 store epoch 0 with every reset of a group's offsets. This empty file says
   * that the partition was in epoch 0 under release 0.4 or later, so a stored 0 is the real epoch.
   */
  private static final String MARKER = "share-epochs";

  CompletableFuture<Errors> drop() {
    if (source.leaderEpoch() == 0) {
      return CompletableFuture.runAsync(
              () -> mark(around.disk(), source), around.scheduler()::execute)
          .thenCompose(marked -> DONE);
    }
    return client
        .summary(group, topicId, source.index())
        .thenComposeAsync(
            stored ->
                stored.errorCode() != Errors.NONE.code() || stored.startOffset() < 0
                    ? CompletableFuture.completedFuture(Errors.forCode(stored.errorCode()))
                    : check(stored.leaderEpoch()),
            around.scheduler()::execute);
  }

  /** Records that a replica is in leader epoch 0. */
  static void mark(Disk disk, Partition replica) {
    Path marker = replica.directory().resolve(MARKER);
    try {
      if (!disk.exists(marker)) {
        disk.create(marker).close();
        disk.syncDirectory(marker.getParent());
      }
    } catch (IOException e) {
      LOG.debug("Could not create {}", marker, e); // Another group has, or the next load does.
    }
  }

  private CompletableFuture<Errors> check(int storedEpoch) {
    int epoch = storedEpoch;
    if (epoch <= 0 && !around.disk().exists(source.directory().resolve(MARKER))) {
      // In a cluster the current epoch has begun since startup, and so under this version.
      epoch = isInCluster ? source.leaderEpoch() - 1 : source.leaderEpoch();
    }
    if (epoch >= source.leaderEpoch()) {
      return DONE;
    }
    long end = source.endOfEarlierEpoch(epoch);
    return client
        .read(group, topicId, source.index(), Math.max(0, storedEpoch))
        .thenCompose(stored -> dropFrom(end, stored));
  }

  private CompletableFuture<Errors> dropFrom(long end, PartitionResult stored) {
    Errors error = Errors.forCode(stored.errorCode());
    if (error != Errors.NONE) { // If it is fenced, a later epoch has checked the state.
      return error == Errors.FENCED_LEADER_EPOCH ? DONE : CompletableFuture.completedFuture(error);
    }
    if (stored.startOffset() <= end
        && stored.stateBatches().stream().allMatch(batch -> batch.lastOffset() < end)) {
      return DONE;
    }
    LOG.warn(
        "{} was truncated to offset {}, so share group {} gets the records from there on as new ones",
        source.topicPartition(),
        end,
        Printable.of(group));
    long start = Math.min(stored.startOffset(), end);
    List<StateBatch> kept =
        stored.stateBatches().stream()
            .filter(batch -> batch.firstOffset() < end)
            .map(batch ->
                new StateBatch()
                    .setFirstOffset(batch.firstOffset())
                    .setLastOffset(Math.min(batch.lastOffset(), end - 1))
                    .setDeliveryState(batch.deliveryState())
                    .setDeliveryCount(batch.deliveryCount()))
            .toList();
    PartitionData state =
        new PartitionData()
            .setPartition(source.index())
            .setStateEpoch(stored.stateEpoch())
            .setLeaderEpoch(source.leaderEpoch())
            .setStartOffset(start)
            .setDeliveryCompleteCount(0)
            .setStateBatches(kept);
    // Only a reset lowers a start offset. A crash before the write delivers the kept records again.
    return client
        .reset(group, topicId, source.index(), stored.stateEpoch(), start)
        .thenCompose(result ->
            result != Errors.NONE || kept.isEmpty()
                ? CompletableFuture.completedFuture(result)
                : client.write(group, topicId, state));
  }
}
