package io.tidelog.backup.client;

import io.tidelog.backup.format.LogId;
import io.tidelog.config.Printable;
import io.tidelog.config.TierSettings;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.common.requests.ListOffsetsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Utils;

/** The selected partitions of one Metadata response, and their leaders. */
final class Leaders {
  private static final int MAX_PARTITIONS = 100_000;

  /** Leaves space for the epochs of a restored node. */
  static final int MAX_EPOCH = 1 << 30;

  record Leader(Node node, int epoch) {}

  private final SourceCluster cluster;
  private final Map<Integer, Node> brokers;
  private final Map<LogId, Leader> selected = new LinkedHashMap<>();
  private final Map<String, Uuid> topicIds = new TreeMap<>();

  /** Those of {@code __consumer_offsets}, if the user may see it. */
  private final Map<LogId, Leader> coordinators = new HashMap<>();

  private final Set<Integer> absentBrokers = new TreeSet<>();

  Leaders(SourceCluster cluster, Selection selection, Notes omissions) throws SourceException {
    MetadataResponse response = cluster.metadata();
    this.cluster = cluster;
    this.brokers = response.brokersById();
    Set<String> denied = deniedAmong(response.data().topics(), selection);
    for (MetadataResponseTopic topic : response.data().topics()) {
      String name = topic.name();
      if (name == null || !Topic.isValid(name)) {
        throw SourceException.lasting(
            "The source has a topic with the invalid name \""
                + Printable.of(String.valueOf(name))
                + "\".");
      } else if (name.equals(Topic.GROUP_METADATA_TOPIC_NAME)) {
        add(topic, coordinators);
      } else if (!isInternal(name) && selection.has(name)) {
        if (selection.leavesToVendor(name)) {
          omissions.add(
              "The source writes these topics itself, so they are left out. --topic '.*' copies them with all others",
              name);
        } else if (!denied.contains(name)) {
          topicIds.put(name, idOf(topic));
          add(topic, selected);
        } else {
          omissions.addUnreadable("Topics that are not copied, because the user lacks Read", name);
        }
      }
    }
    if (Set.copyOf(topicIds.values()).size() < topicIds.size()) {
      throw SourceException.lasting("Two topics of the source have the same id.");
    }
    if (coordinators.isEmpty()) {
      absentBrokers.forEach(id ->
          omissions.addUnreadable("Groups may be missing, because these brokers are down", id));
    }
  }

  static boolean isInternal(String topic) {
    return Topic.isInternal(topic)
        || topic.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)
        || topic.equals(TierSettings.METADATA_TOPIC);
  }

  /** Where the metadata does not show the user's permissions, an empty fetch does. */
  private Set<String> deniedAmong(Collection<MetadataResponseTopic> topics, Selection selection)
      throws SourceException {
    Set<String> denied = new HashSet<>();
    Map<TopicPartition, FetchRequest.PartitionData> unknown = new HashMap<>();
    for (MetadataResponseTopic topic : topics) {
      String name = topic.name();
      int operations = topic.topicAuthorizedOperations();
      if (operations != MetadataResponse.AUTHORIZED_OPERATIONS_OMITTED) {
        if (!Utils.from32BitField(operations).contains(AclOperation.READ.code())) {
          denied.add(name);
        }
      } else if (name != null && Topic.isValid(name) && !isInternal(name) && selection.has(name)) {
        unknown.put(
            new TopicPartition(name, 0),
            new FetchRequest.PartitionData(
                Uuid.ZERO_UUID,
                Long.MAX_VALUE,
                FetchRequest.INVALID_LOG_START_OFFSET,
                0,
                Optional.empty()));
      }
    }
    if (!unknown.isEmpty()) {
      var request = FetchRequest.Builder.forConsumer(Fetcher.BY_NAME_VERSION, 0, 0, unknown);
      for (var topic : cluster.askAny(request, FetchResponse.class).data().responses()) {
        if (topic.partitions().stream()
            .anyMatch(one -> one.errorCode() == Errors.TOPIC_AUTHORIZATION_FAILED.code())) {
          denied.add(topic.topic());
        }
      }
    }
    return denied;
  }

  private Uuid idOf(MetadataResponseTopic topic) {
    return Uuid.RESERVED.contains(topic.topicId())
        ? cluster.generatedId(topic.name())
        : topic.topicId();
  }

  private void add(MetadataResponseTopic topic, Map<LogId, Leader> target) throws SourceException {
    SourceException.check(topic.errorCode(), "topic " + topic.name());
    if (target.size() + topic.partitions().size() > MAX_PARTITIONS) {
      throw SourceException.lasting(
          "The source has more than " + MAX_PARTITIONS + " partitions. Select fewer with --topic.");
    }
    Map<Integer, MetadataResponsePartition> byIndex = new HashMap<>();
    topic.partitions().forEach(partition -> byIndex.put(partition.partitionIndex(), partition));
    for (int index = 0; index < Math.max(1, topic.partitions().size()); index++) {
      LogId id = new LogId(topic.name(), idOf(topic), index);
      MetadataResponsePartition partition = byIndex.get(index);
      if (partition == null || !brokers.containsKey(partition.leaderId())) {
        throw SourceException.retriable(id + " has no leader.");
      }
      if (partition.leaderEpoch() < 0 || partition.leaderEpoch() > MAX_EPOCH) {
        throw SourceException.lasting(
            "%s has the leader epoch %d. Without valid leader epochs, a copy cannot detect truncation."
                .formatted(id, partition.leaderEpoch()));
      }
      target.put(id, new Leader(brokers.get(partition.leaderId()), partition.leaderEpoch()));
      partition.replicaNodes().stream()
          .filter(replica -> !brokers.containsKey(replica))
          .forEach(absentBrokers::add);
    }
  }

  Collection<Node> brokers() {
    return brokers.values();
  }

  Map<LogId, Leader> selected() {
    return selected;
  }

  Map<String, Uuid> topicIds() {
    return topicIds;
  }

  /**
   * Throws unless each group coordinator leads now. No broker lists the groups of one that moves.
   */
  void confirmCoordinators() throws SourceException {
    listOffsets(
        coordinators, ListOffsetsRequest.EARLIEST_TIMESTAMP, IsolationLevel.READ_UNCOMMITTED);
  }

  /**
   * Asks the leaders of some topics. A partition without a record from that time on is left out.
   */
  Map<LogId, Long> offsets(Predicate<String> topics, long timestamp, IsolationLevel isolation)
      throws SourceException {
    Map<LogId, Leader> wanted = new HashMap<>(selected);
    wanted.keySet().removeIf(id -> !topics.test(id.topic()));
    return listOffsets(wanted, timestamp, isolation);
  }

  private Map<LogId, Long> listOffsets(
      Map<LogId, Leader> wanted, long timestamp, IsolationLevel isolation) throws SourceException {
    Map<Node, Map<String, ListOffsetsTopic>> requests = new HashMap<>();
    wanted.forEach((id, leader) ->
        requests
            .computeIfAbsent(leader.node, node -> new HashMap<>())
            .computeIfAbsent(id.topic(), name -> new ListOffsetsTopic().setName(name))
            .partitions()
            .add(
                new ListOffsetsPartition()
                    .setPartitionIndex(id.index())
                    .setCurrentLeaderEpoch(leader.epoch)
                    .setTimestamp(timestamp)));
    List<SourceCluster.Call> calls = new ArrayList<>();
    requests.forEach((node, topics) ->
        calls.add(
            cluster.send(
                node,
                ListOffsetsRequest.Builder.forConsumer(true, isolation)
                    .setTimeoutMs((int) cluster.timeoutMs())
                    .setTargetTimes(List.copyOf(topics.values())))));
    Map<String, Long> byName = new HashMap<>();
    for (SourceCluster.Call call : calls) {
      for (var topic : call.await(ListOffsetsResponse.class).topics()) {
        for (var partition : topic.partitions()) {
          String name = topic.name() + "-" + partition.partitionIndex();
          SourceException.check(partition.errorCode(), "the offsets of " + name);
          byName.put(name, partition.offset());
        }
      }
    }
    Map<LogId, Long> offsets = new HashMap<>();
    for (LogId id : wanted.keySet()) {
      Long offset = byName.get(id.toString());
      if (offset != null && offset >= 0) {
        offsets.put(id, offset);
      } else if (offset == null || timestamp < 0) {
        throw SourceException.retriable("The leader of " + id + " returned no offset.");
      }
    }
    return offsets;
  }
}
