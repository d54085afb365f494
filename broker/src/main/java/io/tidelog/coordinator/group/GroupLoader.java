package io.tidelog.coordinator.group;

import io.tidelog.coordinator.StateLoader;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorPlayback;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.jspecify.annotations.Nullable;

/**
 * Loads the group coordinator's state and counts it. Loaded offsets share their equal parts, so
 * that they take no more heap than before the restart.
 */
record GroupLoader(
    StateLoader<Stored> logs,
    GroupLimits limits,
    Function<TopicPartition, Optional<CommitsPastTheEnd>> pastTheEnd)
    implements CoordinatorLoader<CoordinatorRecord> {

  /** A record and its bytes. */
  record Stored(CoordinatorRecord record, ByteBuffer key, @Nullable ByteBuffer value) {}

  /** An offset's metadata. Kafka's classes would keep an empty string for each offset. */
  static String shared(@Nullable String metadata) {
    return metadata == null || metadata.isEmpty() ? "" : metadata;
  }

  @Override
  public CompletableFuture<LoadSummary> load(
      TopicPartition partition, CoordinatorPlayback<CoordinatorRecord> shard) {
    return logs.load(
        partition,
        new Playback(
            shard,
            limits.loading(partition.partition()),
            pastTheEnd.apply(partition),
            new HashMap<>()));
  }

  @Override
  public void close() {
    logs.close();
  }

  private record Playback(
      CoordinatorPlayback<CoordinatorRecord> shard,
      GroupLedger ledger,
      Optional<CommitsPastTheEnd> past,
      Map<Uuid, Uuid> topicIds)
      implements CoordinatorPlayback<Stored> {
    @Override
    public void replay(long offset, long producerId, short producerEpoch, Stored stored) {
      if (stored.value != null
          && stored.record.value().message() instanceof OffsetCommitValue commit) {
        commit.setMetadata(shared(commit.metadata()));
        commit.setTopicId(topicIds.computeIfAbsent(commit.topicId(), first -> first));
      }
      ledger.count(producerId, stored.key, stored.value);
      past.ifPresent(check -> check.note(offset, producerId, stored.record));
      shard.replay(offset, producerId, producerEpoch, stored.record);
    }

    @Override
    public void replayEndTransactionMarker(long producerId, short epoch, TransactionResult result) {
      ledger.endTransaction(producerId, result == TransactionResult.COMMIT);
      past.ifPresent(check -> check.endTransaction(producerId, result == TransactionResult.COMMIT));
      shard.replayEndTransactionMarker(producerId, epoch, result);
    }

    @Override
    public void updateLastWrittenOffset(long offset) {
      shard.updateLastWrittenOffset(offset);
    }

    @Override
    public void updateLastCommittedOffset(long offset) {
      shard.updateLastCommittedOffset(offset);
    }
  }
}
