package io.tidelog.replication;

import java.util.List;
import java.util.function.Consumer;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.controller.PartitionChangeBuilder;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The controller of one partition. Elections, the ISR and the eligible leader replicas are decided
 * by Kafka's own {@link PartitionChangeBuilder}. Registration, fencing and the checks of
 * AlterPartition are a model, because {@code QuorumController} needs threads and real time.
 */
final class SimController {
  static final int NODES = 3;

  private final int minIsr;
  private final boolean hasElr;
  private final Consumer<Image> published;
  private final long[] epochs = new long[NODES];
  private final boolean[] isFenced = new boolean[NODES];
  private final boolean[] isOffline = new boolean[NODES];
  private long lastEpoch;
  private PartitionRegistration partition =
      new PartitionRegistration.Builder()
          .setReplicas(new int[] {0, 1, 2})
          .setDirectories(DirectoryId.migratingArray(NODES))
          .setIsr(new int[] {0, 1, 2})
          .setLeader(0)
          .setLeaderRecoveryState(LeaderRecoveryState.RECOVERED)
          .setLeaderEpoch(0)
          .setPartitionEpoch(0)
          .build();

  /**
   * The metadata at one moment.
   *
   * @param eligibleEpochs by broker; -1 if it is fenced
   */
  record Image(PartitionRegistration partition, List<Long> eligibleEpochs) {}

  SimController(int minIsr, boolean hasElr, Consumer<Image> published) {
    this.minIsr = minIsr;
    this.hasElr = hasElr;
    this.published = published;
  }

  PartitionRegistration partition() {
    return partition;
  }

  Image image() {
    return new Image(partition, List.of(eligibleEpoch(0), eligibleEpoch(1), eligibleEpoch(2)));
  }

  private long eligibleEpoch(int id) {
    return isFenced[id] ? -1 : epochs[id];
  }

  /** Whether a clean election can make this broker the leader. */
  boolean isElectable(int id) {
    return Replicas.contains(partition.isr, id) || Replicas.contains(partition.elr, id);
  }

  /** Returns the new broker epoch. A broker that has registered before is fenced afterwards. */
  long register(int id, long previousEpoch) {
    if (epochs[id] > 0) {
      fence(id);
      if (hasElr && previousEpoch != epochs[id]) {
        apply(without(id).setUncleanShutdownReplicas(List.of(id)));
      }
    }
    isOffline[id] = false;
    epochs[id] = ++lastEpoch;
    published.accept(image());
    return epochs[id];
  }

  void fence(int id) {
    isFenced[id] = true;
    apply(without(id));
  }

  void unfence(int id) {
    if (isFenced[id]) {
      isFenced[id] = false;
      apply(change());
    }
  }

  /** A broker reports that its replica has a lost range, or no longer has one. */
  void setOffline(int id, boolean offline) {
    if (isOffline[id] != offline) {
      isOffline[id] = offline;
      apply(offline ? without(id) : change());
    }
  }

  void electPreferred() {
    apply(change().setElection(PartitionChangeBuilder.Election.PREFERRED));
  }

  AlterPartitionResponseData.PartitionData alterPartition(
      int sender, long senderEpoch, AlterPartitionRequestData.PartitionData proposal) {
    Errors error = check(sender, senderEpoch, proposal);
    if (error != Errors.NONE) {
      return new AlterPartitionResponseData.PartitionData().setErrorCode(error.code());
    }
    apply(
        change()
            .setTargetIsrWithBrokerStates(proposal.newIsrWithEpochs())
            .setTargetLeaderRecoveryState(LeaderRecoveryState.of(proposal.leaderRecoveryState())));
    return new AlterPartitionResponseData.PartitionData()
        .setLeaderId(partition.leader)
        .setLeaderEpoch(partition.leaderEpoch)
        .setPartitionEpoch(partition.partitionEpoch)
        .setIsr(Replicas.toList(partition.isr));
  }

  private Errors check(
      int sender, long senderEpoch, AlterPartitionRequestData.PartitionData asked) {
    if (senderEpoch != epochs[sender]) {
      return Errors.STALE_BROKER_EPOCH;
    }
    if (asked.leaderEpoch() != partition.leaderEpoch) {
      return Errors.FENCED_LEADER_EPOCH;
    }
    if (asked.partitionEpoch() != partition.partitionEpoch) {
      return Errors.INVALID_UPDATE_VERSION;
    }
    for (BrokerState member : asked.newIsrWithEpochs()) {
      int id = member.brokerId();
      if (isFenced[id] || (member.brokerEpoch() != -1 && member.brokerEpoch() != epochs[id])) {
        return Errors.INELIGIBLE_REPLICA;
      }
    }
    return Errors.NONE;
  }

  private PartitionChangeBuilder without(int id) {
    return change().setTargetIsr(Replicas.toList(Replicas.copyWithout(partition.isr, id)));
  }

  private PartitionChangeBuilder change() {
    return new PartitionChangeBuilder(
            partition,
            Uuid.ONE_UUID,
            0,
            id -> id >= 0 && !isFenced[id] && !isOffline[id],
            MetadataVersion.latestProduction(),
            minIsr,
            hasElr)
        .setDefaultDirProvider(id -> DirectoryId.MIGRATING);
  }

  private void apply(PartitionChangeBuilder change) {
    change
        .build()
        .ifPresent(record -> partition = partition.merge((PartitionChangeRecord) record.message()));
    published.accept(image());
  }
}
