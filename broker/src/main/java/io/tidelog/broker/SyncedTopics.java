package io.tidelog.broker;

import io.tidelog.coordinator.share.ShareStateDecisions;
import io.tidelog.coordinator.txn.TransactionDecisions;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.log.Decisions;
import org.apache.kafka.common.internals.Topic;

/**
 * The decisions that the owners of topics have declared. They hold on every replica, also on a node
 * that does not run the owner.
 */
final class SyncedTopics {
  private SyncedTopics() {}

  static Decisions decisionsIn(String topic) {
    return switch (topic) {
      case Topic.TRANSACTION_STATE_TOPIC_NAME -> TransactionDecisions.ALL_BUT_COMPLETIONS;
      case Topic.SHARE_GROUP_STATE_TOPIC_NAME -> ShareStateDecisions.SNAPSHOTS;
      case RegistrySpec.TOPIC -> RegistrySpec.DECISIONS;
      default -> Decisions.ABORT_MARKERS;
    };
  }
}
