package io.tidelog.cluster.broker;

import io.tidelog.config.ConfigLookup;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.replication.Leader;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.LogSelection;
import io.tidelog.storage.store.LogStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AssignReplicasToDirsRequest;
import org.apache.kafka.common.requests.AssignReplicasToDirsResponse;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reports to the controller which data directory holds each local replica. A replica that cannot
 * serve is assigned to the LOST directory. The controller treats it as offline: it leads nothing
 * and leaves the ISR.
 *
 * <p>Each scan compares the replicas that are not settled with the metadata, and sends the
 * differences. So a lost or late request is corrected by a later one. All state belongs to the
 * host's timer.
 */
public final class DirectoryAssignments {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryAssignments.class);
  private static final long SCAN_MS = 500;

  private final DirectoryHost host;
  private final MetadataCache cache;
  private final int nodeId;
  private final FullReplicas full;
  private final LogSelection unsettled;
  private final CompletableFuture<Void> started = new CompletableFuture<>();

  /** The replicas that this run has reported as offline, although they have lost no records. */
  private final Set<Key> withdrawn = new HashSet<>();

  /** The partition epoch in which the controller last held an election on request. */
  private final Map<PartitionLog, Integer> electionEpochs = new HashMap<>();

  private final Set<PartitionLog> reportedEmpty = new HashSet<>();
  private boolean isSending;

  /** Whether the metadata version has directories, as of this scan. */
  private boolean hasAssignments;

  /** This broker's directories in the metadata, as of this scan. */
  private List<Uuid> onlineDirectories = List.of();

  private record Key(Uuid topicId, int index) {}

  private record Assignment(Uuid topicId, Partition partition, Uuid directory) {}

  public DirectoryAssignments(DirectoryHost host, MetadataCache cache, LogStore store) {
    this.host = host;
    this.cache = cache;
    this.nodeId = cache.node().nodeId();
    this.full = new FullReplicas(nodeId, store);
    this.unsettled =
        store.changes().select("directory assignments", Scope.CONDITION, this::isUnsettled);
  }

  /**
   * Starts to scan. The future completes when the controller has the assignments that startup
   * found. The broker must stay fenced until then, because unfencing elects its online replicas.
   */
  public CompletableFuture<Void> start() {
    host.after(0, this::scan);
    return started;
  }

  private void scan() {
    host.after(SCAN_MS, this::scan);
    MetadataImage image = cache.image();
    followConditions(image);
    Set<PartitionLog> logs = unsettled.current();
    reportedEmpty.removeIf(PartitionLog::isClosed);
    electionEpochs.keySet().retainAll(logs);
    withdrawn.removeIf(key -> image.topics().getPartition(key.topicId, key.index) == null);
    List<Assignment> due = new ArrayList<>();
    for (PartitionLog log : logs) {
      topicOf(log)
          .ifPresent(
              topic -> cache.replicaOf(log).ifPresent(one -> compare(topic, one, image, due)));
    }
    for (Topic topic : hasAssignments ? cache.topicsLackingLogs() : List.<Topic>of()) {
      topic.partitions().stream()
          .filter(partition -> !partition.isLocal())
          .forEach(partition -> compare(topic, partition, image, due));
    }
    if (!isSending) {
      send(due);
    }
  }

  /** Tests all replicas again after a change that concerns them all. */
  private void followConditions(MetadataImage image) {
    BrokerRegistration self = image.cluster().broker(nodeId);
    List<Uuid> online = self == null ? List.of() : self.directories();
    boolean isSupported =
        image.features().metadataVersionOrThrow().isDirectoryAssignmentSupported();
    if (full.beginScan() || isSupported != hasAssignments || !online.equals(onlineDirectories)) {
      hasAssignments = isSupported;
      onlineDirectories = online;
      unsettled.retestAll();
    }
  }

  private Optional<Topic> topicOf(PartitionLog log) {
    return cache.find(log.topicPartition().topic());
  }

  /** A settled replica serves from the directory that the metadata has, and needs no report. */
  private boolean isUnsettled(PartitionLog log) {
    Topic topic = topicOf(log).orElse(null);
    Partition partition = cache.replicaOf(log).orElse(null);
    if (topic == null || partition == null || !hasAssignments) {
      return false;
    }
    PartitionRegistration state = partition.state();
    if (!Replicas.contains(state.replicas, nodeId)) {
      return false;
    }
    return partition.isClosed()
        || state.leader == LeaderConstants.NO_LEADER
        || !state.directory(nodeId).equals(directoryIdOf(log))
        || !onlineDirectories.contains(state.directory(nodeId))
        || withdrawn.contains(new Key(topic.id(), partition.index()))
        || full.isFull(topic, partition)
        || needsPartitionEpoch(partition);
  }

  private static boolean needsPartitionEpoch(Partition partition) {
    return partition instanceof LeaderReplica led && led.leader().needsPartitionEpoch();
  }

  private Uuid directoryIdOf(PartitionLog log) {
    return cache.node().directoryIds().get(log.directory().getParent());
  }

  private void compare(
      Topic topic, Partition partition, MetadataImage image, List<Assignment> due) {
    if (Replicas.contains(partition.state().replicas, nodeId)) {
      Uuid directory = directoryOf(topic, partition, image.cluster());
      if (isDue(partition, directory, image.cluster())) {
        due.add(new Assignment(topic.id(), partition, directory));
      }
    }
  }

  /** The directory that the metadata should have for a replica of this broker. */
  private Uuid directoryOf(Topic topic, Partition partition, ClusterImage brokers) {
    PartitionRegistration state = partition.state();
    Key key = new Key(topic.id(), partition.index());
    boolean isOnline = isOnline(brokers, state, nodeId);
    if (!isOpen(partition)) {
      if (!partition.isLocal() && isOnline) {
        withdrawn.add(key); // Its log is not created yet.
      }
      // An offline directory keeps its replicas, so that the metadata shows where they are.
      return isOnline ? DirectoryId.LOST : state.directory(nodeId);
    }
    PartitionLog log = partition.log();
    if (!isOnline && !withdrawn.contains(key) && mustStayOffline(topic, state, log)) {
      return state.directory(nodeId);
    }
    if (full.mustBeOffline(topic, partition, brokers)) {
      if (isOnline && withdrawn.add(key) && state.leader == nodeId) {
        LOG.warn(
            "{} is handed over to another replica, because its disk is full", log.topicPartition());
      }
      return DirectoryId.LOST;
    }
    if (isOnline && state.leader != LeaderConstants.NO_LEADER) {
      withdrawn.remove(key);
    }
    Uuid directory = directoryIdOf(log);
    // The only change that every controller takes from a leader that is alone in its ISR. MIGRATING
    // counts as online, and the next scan assigns the real directory again.
    return needsPartitionEpoch(partition) && directory.equals(state.directory(nodeId))
        ? DirectoryId.MIGRATING
        : directory;
  }

  /**
   * A replica that was lost with its directory restarts empty. The controller would elect it if it
   * was the last leader, and it would then take over the log of another replica. That loses nothing
   * if a record needs two replicas to be committed. Otherwise it is an operator's decision, and the
   * replica keeps its old assignment until the partition has a leader.
   */
  private boolean mustStayOffline(Topic topic, PartitionRegistration state, PartitionLog log) {
    MetadataImage image = cache.image();
    boolean mustWait =
        state.leader == LeaderConstants.NO_LEADER
            && log.view().end() == 0
            && Arrays.stream(state.replicas).anyMatch(id -> isOnline(image.cluster(), state, id));
    if (mustWait && Math.min(minIsr(topic, image), Leader.countedReplicas(state)) > 1) {
      try {
        LogHealing.of(log).doubtEnd();
        return false;
      } catch (IOException e) {
        LOG.debug("Recording the loss in {} failed and is repeated", log.topicPartition(), e);
      }
    }
    if (mustWait && reportedEmpty.add(log)) {
      LOG.warn(
          "{} is empty because its directory was lost, and stays offline until another replica leads. If none is elected, restore the directory or run an unclean leader election.",
          log.topicPartition());
    }
    return mustWait;
  }

  private int minIsr(Topic topic, MetadataImage image) {
    ConfigurationsImage configs = image.configs();
    return cache
        .configs()
        .minInsyncReplicas(configs, configs.configMapForResource(ConfigLookup.topic(topic.name())));
  }

  /**
   * Repeating an assignment has an effect too. The controller removes an offline replica that has
   * rejoined the ISR. It also holds an election, which it does not when a replica comes online.
   */
  private boolean isDue(Partition partition, Uuid directory, ClusterImage brokers) {
    PartitionRegistration state = partition.state();
    if (!directory.equals(state.directory(nodeId))) {
      return true;
    }
    if (!isOnline(brokers, state, nodeId)) {
      return state.leader != LeaderConstants.NO_LEADER
          && Replicas.contains(state.isr, nodeId)
          && (!isOpen(partition) || FullReplicas.hasFailedToAppend(partition));
    }
    return state.leader == LeaderConstants.NO_LEADER
        && isActive(brokers, nodeId)
        && electionEpochs.getOrDefault(partition.log(), -1) != state.partitionEpoch;
  }

  private static boolean isOpen(Partition partition) {
    return partition.isLocal() && !partition.isClosed();
  }

  static boolean isActive(ClusterImage brokers, int brokerId) {
    BrokerRegistration broker = brokers.broker(brokerId);
    return broker != null && !broker.fenced() && !broker.inControlledShutdown();
  }

  /** Whether the controller counts the directory of a replica as online. */
  static boolean isOnline(ClusterImage brokers, PartitionRegistration state, int brokerId) {
    BrokerRegistration broker = brokers.broker(brokerId);
    return broker != null && broker.hasOnlineDir(state.directory(brokerId));
  }

  private void send(List<Assignment> due) {
    isSending = !due.isEmpty();
    if (due.isEmpty()) {
      started.complete(null);
      return;
    }
    int count = Math.min(due.size(), AssignReplicasToDirsRequest.MAX_ASSIGNMENTS_PER_REQUEST);
    host.send(request(due.subList(0, count)))
        .whenComplete((response, failure) -> {
          boolean isAccepted =
              failure == null
                  && ((AssignReplicasToDirsResponse) response).data().errorCode()
                      == Errors.NONE.code();
          if (isAccepted) {
            host.after(0, () -> accepted(due, count));
          } else {
            LOG.debug("AssignReplicasToDirs failed and is repeated", failure);
            host.after(0, () -> isSending = false);
          }
        });
  }

  private void accepted(List<Assignment> due, int count) {
    for (Assignment each : due.subList(0, count)) {
      PartitionRegistration state = each.partition.state();
      if (each.partition.isLocal() && each.directory.equals(state.directory(nodeId))) {
        electionEpochs.put(each.partition.log(), state.partitionEpoch);
      }
    }
    send(due.subList(count, due.size()));
  }

  private AssignReplicasToDirsRequest.Builder request(List<Assignment> assignments) {
    Map<Uuid, Map<Uuid, AssignReplicasToDirsRequestData.TopicData>> byDirectory =
        new LinkedHashMap<>();
    for (Assignment each : assignments) {
      byDirectory
          .computeIfAbsent(each.directory, id -> new LinkedHashMap<>())
          .computeIfAbsent(
              each.topicId, id -> new AssignReplicasToDirsRequestData.TopicData().setTopicId(id))
          .partitions()
          .add(
              new AssignReplicasToDirsRequestData.PartitionData()
                  .setPartitionIndex(each.partition.index()));
    }
    AssignReplicasToDirsRequestData request =
        new AssignReplicasToDirsRequestData()
            .setBrokerId(nodeId)
            .setBrokerEpoch(host.brokerEpoch());
    byDirectory.forEach((directory, topics) ->
        request
            .directories()
            .add(
                new AssignReplicasToDirsRequestData.DirectoryData()
                    .setId(directory)
                    .setTopics(new ArrayList<>(topics.values()))));
    return new AssignReplicasToDirsRequest.Builder(request);
  }
}
