package io.tidelog.replica;

import io.tidelog.controller.ClusterControl;
import io.tidelog.replication.Follower;
import io.tidelog.replication.Leader;
import io.tidelog.replication.LeaderHost;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tier.LogTier;
import java.io.IOException;
import java.util.Arrays;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderRecoveryState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Begins and ends the roles of local replicas, and connects their leaders to the cluster. */
final class Roles implements LeaderHost {
  private static final Logger LOG = LoggerFactory.getLogger(Roles.class);

  private final MetadataCache cache;
  private final Surroundings around;
  private final ClusterControl control;
  private final int nodeId;
  private final long maxLagMs;
  private final LongAdder shrinks = new LongAdder();
  private final LongAdder expands = new LongAdder();
  private volatile boolean isShuttingDown;

  Roles(MetadataCache cache, Surroundings around, ClusterControl control) {
    this.cache = cache;
    this.around = around;
    this.control = control;
    this.nodeId = cache.node().nodeId();
    this.maxLagMs = cache.settings().number("replica.lag.time.max.ms");
  }

  /**
   * Gives a replica the role that the metadata calls for.
   *
   * @param old the previous value; null for a new partition
   * @param log null if this broker has no replica
   */
  Partition next(
      Partition old, int index, PartitionRegistration state, PartitionLog log, int minIsr) {
    if (log != null && !log.isClosed()) {
      setSole(log, state.replicas.length == 1);
      if (state.replicas.length == 1
          && (old == null || !old.isLocal() || old instanceof ElectedReplica)) {
        cache.remote().holdIfLost(log);
      }
    }
    boolean isSettled =
        continues(old, state, log)
            && old instanceof ElectedReplica elected
            && (elected.isSettled().get() || state.replicas.length == 1);
    if (continues(old, state, log) && !isSettled) {
      if (old instanceof LeaderReplica led) {
        led.leader().update(state, minIsr);
      } else if (old instanceof FollowerReplica following) {
        boolean isInIsr = Replicas.contains(state.isr, nodeId);
        following.follower().setInIsr(isInIsr);
        if (isInIsr && !Replicas.contains(old.state().isr, nodeId)) {
          trustEnd(log);
        }
      }
      return state.equals(old.state()) ? old : withState(old, state);
    }
    // A leader that stays begins its next epoch first, so that no write finds it without a role.
    boolean staysLeader =
        old instanceof LeaderReplica && old.log() == log && state.leader == nodeId;
    if (!staysLeader) {
      end(old);
    }
    Partition next = begin(old, index, state, log, minIsr, isSettled);
    if (staysLeader) {
      end(old);
    }
    return next;
  }

  private Partition begin(
      Partition old,
      int index,
      PartitionRegistration state,
      PartitionLog log,
      int minIsr,
      boolean isSettled) {
    int epoch = state.leaderEpoch;
    if (log == null) {
      return new NotHosted(index, state);
    }
    try {
      if (state.leader == nodeId) {
        if (!isSettled && mayLackLastRecords(old, state, log)) {
          LogReplica.of(log).limitEpochs(epoch);
          return new ElectedReplica(
              index, state, log, new AtomicBoolean(), isForced(old, state), cache.remote());
        }
        Leader leader =
            old instanceof LeaderReplica led && led.log() == log
                ? led.leader().beginNext(nodeId, state, minIsr)
                : Leader.begin(log, nodeId, state, minIsr, this);
        return new LeaderReplica(index, state, log, leader, cache.remote());
      }
      // One fetch would bring a closed log back into the ISR, where it would hold up every produce.
      if (state.leader >= 0 && !log.isClosed()) {
        Follower follower = Follower.begin(log, epoch);
        if (LogTier.of(log).isHeld()) {
          LogTier.of(log).release();
        }
        follower.setInIsr(Replicas.contains(state.isr, nodeId));
        return new FollowerReplica(index, state, log, follower, cache.remote());
      }
    } catch (LogClosedException | FencedLogException failed) {
      LOG.error("A replica has no role in leader epoch {}: {}", epoch, failed.getMessage());
    }
    return new IdleReplica(index, state, log);
  }

  private static void setSole(PartitionLog log, boolean isSole) {
    try {
      LogHealing.of(log).setSole(isSole);
    } catch (IOException e) {
      LOG.warn("{}: could not record its lost offsets: {}", log.topicPartition(), e.getMessage());
    }
  }

  static void doubtEnd(PartitionLog log) {
    try {
      if (!log.isClosed()) {
        LogHealing.of(log).doubtEnd();
      }
    } catch (IOException e) {
      LOG.warn("{}: could not record its lost offsets: {}", log.topicPartition(), e.getMessage());
    }
  }

  /** The leader admits only a replica that has every committed record. */
  private static void trustEnd(PartitionLog log) {
    try {
      if (!log.isClosed()
          && LogHealing.of(log).end() != End.KNOWN
          && !LogHealing.of(log).hasOpenEnd()) {
        LogHealing.of(log).endIsKnown();
      }
    } catch (IOException e) {
      LOG.warn("{}: could not record its lost offsets: {}", log.topicPartition(), e.getMessage());
    }
  }

  /** The controller marks a leader as recovering if it was not known to have all records. */
  private static boolean mayLackLastRecords(
      Partition old, PartitionRegistration state, PartitionLog log) {
    boolean isUnclean =
        state.leaderRecoveryState == LeaderRecoveryState.RECOVERING
            && !(old instanceof LeaderReplica);
    return state.replicas.length > 1
        && !log.isClosed()
        && (isUnclean || LogHealing.of(log).mayLackLastRecords());
  }

  private boolean isForced(Partition old, PartitionRegistration state) {
    return old != null
        && old.state().leader < 0
        && old.leaderEpoch() + 1 == state.leaderEpoch
        && Stream.of(old.state().isr, old.state().elr, old.state().lastKnownElr)
            .noneMatch(ids -> Replicas.contains(ids, nodeId));
  }

  private static Partition withState(Partition old, PartitionRegistration state) {
    if (old instanceof ElectedReplica elected) {
      return new ElectedReplica(
          old.index(), state, old.log(), elected.isSettled(), elected.isForced(), old.remote());
    }
    if (old instanceof LeaderReplica led) {
      return new LeaderReplica(old.index(), state, old.log(), led.leader(), old.remote());
    }
    if (old instanceof FollowerReplica following) {
      return new FollowerReplica(old.index(), state, old.log(), following.follower(), old.remote());
    }
    return old.isLocal()
        ? new IdleReplica(old.index(), state, old.log())
        : new NotHosted(old.index(), state);
  }

  /** Whether a partition has kept its log and its role. */
  static boolean continues(Partition old, Partition next) {
    return continues(old, next.state(), next.isLocal() ? next.log() : null)
        && old.isLeader() == next.isLeader();
  }

  private static boolean continues(Partition old, PartitionRegistration state, PartitionLog log) {
    return old != null
        && (old.isLocal() ? old.log() == log : log == null)
        && old.leaderEpoch() == state.leaderEpoch
        && old.state().leader == state.leader;
  }

  /** Fences the appends and waits of the partition's role, unless the next role has begun. */
  static void end(Partition partition) {
    if (partition instanceof LeaderReplica led) {
      led.leader().close();
    } else if (partition instanceof FollowerReplica following) {
      following.follower().close();
    }
  }

  @Override
  public long nowMs() {
    return around.elapsedMs();
  }

  @Override
  public boolean isMetadataStalled() {
    return control.isMetadataStalled();
  }

  void beginShutdown() {
    isShuttingDown = true;
  }

  @Override
  public boolean isShuttingDown() {
    return isShuttingDown;
  }

  @Override
  public long maxLagMs() {
    return maxLagMs;
  }

  @Override
  public long eligibleEpoch(int brokerId) {
    BrokerRegistration broker = cache.image().cluster().broker(brokerId);
    return broker == null || broker.fenced() || broker.inControlledShutdown() ? -1 : broker.epoch();
  }

  @Override
  public boolean assignsDirectories() {
    return cache.image().features().metadataVersionOrThrow().isDirectoryAssignmentSupported();
  }

  @Override
  public long brokerEpoch() {
    return control.brokerEpoch();
  }

  @Override
  public CompletableFuture<AlterPartitionResponseData.PartitionData> alterPartition(
      Uuid topicId, AlterPartitionRequestData.PartitionData proposal) {
    return control.alterPartition(topicId, proposal);
  }

  @Override
  public void isrChanged(PartitionLog log, int[] before, int[] after) {
    if (lacksAny(after, before)) {
      shrinks.increment();
    }
    if (lacksAny(before, after)) {
      expands.increment();
    }
    LOG.info(
        "The ISR of {} changed from {} to {}",
        log.topicPartition(),
        Arrays.toString(before),
        Arrays.toString(after));
  }

  private static boolean lacksAny(int[] ids, int[] wanted) {
    return Arrays.stream(wanted).anyMatch(id -> !Replicas.contains(ids, id));
  }

  long shrinks() {
    return shrinks.sum();
  }

  long expands() {
    return expands.sum();
  }
}
