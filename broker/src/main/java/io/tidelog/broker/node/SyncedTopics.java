package io.tidelog.broker.node;

import io.tidelog.coordinator.share.ShareStateDecisions;
import io.tidelog.coordinator.txn.TransactionDecisions;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.storage.txn.Decisions;
import java.util.Optional;
import org.apache.kafka.common.internals.Topic;
import org.jspecify.annotations.NullMarked;

/**
 * The decisions that the owners of topics have declared. They hold on every replica, also on a node
 * that does not run the owner.
 */
@NullMarked
public final class SyncedTopics {
  private SyncedTopics() {}

  public static Optional<Decisions> decisionsIn(String topic, boolean syncsTransactions) {
    return switch (topic) {
      case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> Optional.of(ShareStateDecisions.SNAPSHOTS);
      case RegistrySpec.TOPIC -> Optional.of(RegistrySpec.DECISIONS);
      case Topic.TRANSACTION_STATE_TOPIC_NAME ->
          syncsTransactions
              ? Optional.of(TransactionDecisions.ALL_BUT_COMPLETIONS)
              : Optional.empty();
      default -> syncsTransactions ? Optional.of(Decisions.ABORT_MARKERS) : Optional.empty();
    };
  }
}
