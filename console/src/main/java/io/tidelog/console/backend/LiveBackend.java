package io.tidelog.console.backend;

import io.tidelog.console.http.User;
import io.tidelog.disk.Disk;
import io.tidelog.inspect.GroupMember;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.metrics.snapshot.HighWatermarks;
import io.tidelog.metrics.snapshot.ReplicaSet;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * The running broker. Topics come from its metadata cache; configs, groups and transactions come
 * from the requests that an admin client would send. A coordinator is asked only if its topic
 * exists, because the first request would create it.
 */
final class LiveBackend implements Backend {
  /** The most groups or transactional ids in one request. */
  private static final int IDS_PER_REQUEST = 500;

  /** Long ids end a request earlier, because it and its response each copy them. */
  private static final int CHARS_PER_REQUEST = 128 << 10;

  private final CombinedNode node;
  private final MetadataCache cache;
  private final Disk disk;
  private final BrokerClient client;

  LiveBackend(CombinedNode node, Disk disk, BrokerClient client) {
    this.node = node;
    this.cache = node.cache();
    this.disk = disk;
    this.client = client;
  }

  @Override
  public Identity identity() {
    return new Identity(cache.node().clusterId(), cache.node().nodeId(), List.of());
  }

  @Override
  public List<TopicData> topics() {
    return cache.all().stream().map(this::view).toList();
  }

  @Override
  public Optional<TopicData> topic(String name) {
    return cache.find(name).map(this::view);
  }

  private TopicData view(Topic topic) {
    List<PartitionData> partitions = new ArrayList<>(topic.partitionCount());
    topic
        .localPartitions()
        .forEach(partition -> partitions.add(new LivePartition(disk, partition.log())));
    return new TopicData(
        topic.name(),
        topic.id().toString(),
        topic.isInternal(),
        partitions,
        topic.partitionCount(),
        ReplicaSet.of(cache, topic));
  }

  @Override
  public Optional<Peers> peers() {
    return node.cluster().map(control -> new Peers(cache, control));
  }

  @Override
  public List<Config> topicConfigs(User user, String topic) {
    return configs(user, ConfigResource.Type.TOPIC, topic);
  }

  @Override
  public List<Config> brokerConfigs(User user) {
    return configs(user, ConfigResource.Type.BROKER, Integer.toString(cache.node().nodeId()));
  }

  private List<Config> configs(User user, ConfigResource.Type type, String name) {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType(type.id())
            .setResourceName(name)
            .setConfigurationKeys(null);
    var request =
        new DescribeConfigsRequestData()
            .setResources(List.of(resource))
            .setIncludeDocumentation(true);
    var result = client.send(user, request, 4, DescribeConfigsResponseData.class).results().get(0);
    BrokerClient.check(result.errorCode(), "The configs could not be read", result.errorMessage());
    return result.configs().stream().map(Config::of).toList();
  }

  @Override
  public List<GroupSummary> groups(User user) {
    if (cache.find(InternalRecords.OFFSETS).isEmpty()) {
      return List.of();
    }
    var listed = client.send(user, new ListGroupsRequestData(), 5, ListGroupsResponseData.class);
    BrokerClient.check(listed.errorCode(), "The groups could not be listed", null);
    return listed.groups().stream()
        .map(
            group ->
                new GroupSummary(
                    group.groupId(),
                    group.groupType().toLowerCase(Locale.ROOT),
                    group.protocolType(),
                    group.groupState()))
        .toList();
  }

  @Override
  public Map<String, List<GroupMember>> members(User user, List<GroupSummary> groups) {
    Map<String, List<GroupMember>> members = new HashMap<>();
    for (List<String> ids : slices(idsOfType(groups, "classic"))) {
      addClassicMembers(user, ids, members);
    }
    if (client.supports(ApiKeys.CONSUMER_GROUP_DESCRIBE)) {
      slices(idsOfType(groups, "consumer")).forEach(ids -> addConsumerMembers(user, ids, members));
    }
    if (client.supports(ApiKeys.STREAMS_GROUP_DESCRIBE)) {
      slices(idsOfType(groups, "streams")).forEach(ids -> addStreamsMembers(user, ids, members));
    }
    return members;
  }

  private static List<String> idsOfType(List<GroupSummary> groups, String type) {
    return groups.stream()
        .filter(group -> group.type().equals(type))
        .map(GroupSummary::id)
        .toList();
  }

  private void addClassicMembers(
      User user, List<String> ids, Map<String, List<GroupMember>> members) {
    var request = new DescribeGroupsRequestData().setGroups(ids);
    for (var group : client.send(user, request, 5, DescribeGroupsResponseData.class).groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        members.put(
            group.groupId(),
            group.members().stream()
                .map(
                    m ->
                        new GroupMember(
                            m.memberId(),
                            m.groupInstanceId(),
                            m.clientId(),
                            m.clientHost(),
                            GroupMember.classicAssignment(
                                group.protocolType(), m.memberAssignment())))
                .toList());
      }
    }
  }

  private void addConsumerMembers(
      User user, List<String> ids, Map<String, List<GroupMember>> members) {
    var request = new ConsumerGroupDescribeRequestData().setGroupIds(ids);
    for (var group :
        client.send(user, request, 1, ConsumerGroupDescribeResponseData.class).groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        List<GroupMember> ofGroup = new ArrayList<>();
        for (var m : group.members()) {
          List<TopicPartition> assigned = new ArrayList<>();
          m.assignment()
              .topicPartitions()
              .forEach(topic -> add(assigned, topic.topicName(), topic.partitions()));
          ofGroup.add(
              new GroupMember(
                  m.memberId(), m.instanceId(), m.clientId(), m.clientHost(), assigned));
        }
        members.put(group.groupId(), ofGroup);
      }
    }
  }

  private void addStreamsMembers(
      User user, List<String> ids, Map<String, List<GroupMember>> members) {
    var request = new StreamsGroupDescribeRequestData().setGroupIds(ids);
    for (var group :
        client.send(user, request, 0, StreamsGroupDescribeResponseData.class).groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        Map<String, List<String>> inputs = inputTopics(group.topology());
        List<GroupMember> ofGroup = new ArrayList<>();
        for (var m : group.members()) {
          List<TopicPartition> assigned = new ArrayList<>();
          for (var tasks : m.assignment().activeTasks()) {
            inputs
                .getOrDefault(tasks.subtopologyId(), List.of())
                .forEach(topic -> add(assigned, topic, tasks.partitions()));
          }
          ofGroup.add(
              new GroupMember(
                  m.memberId(), m.instanceId(), m.clientId(), m.clientHost(), assigned));
        }
        members.put(group.groupId(), ofGroup);
      }
    }
  }

  /** The topics that each subtopology reads. */
  private static Map<String, List<String>> inputTopics(
      StreamsGroupDescribeResponseData.Topology topology) {
    Map<String, List<String>> inputs = new HashMap<>();
    if (topology != null && topology.subtopologies() != null) {
      for (var subtopology : topology.subtopologies()) {
        List<String> topics = new ArrayList<>(subtopology.sourceTopics());
        subtopology.repartitionSourceTopics().forEach(topic -> topics.add(topic.name()));
        inputs.put(subtopology.subtopologyId(), topics);
      }
    }
    return inputs;
  }

  @Override
  public Map<String, Map<TopicPartition, Long>> committed(User user, List<String> groupIds) {
    Map<String, Map<TopicPartition, Long>> committed = new HashMap<>();
    for (List<String> ids : slices(groupIds)) {
      OffsetFetchRequestData request = new OffsetFetchRequestData();
      ids.forEach(
          id ->
              request
                  .groups()
                  .add(
                      new OffsetFetchRequestData.OffsetFetchRequestGroup()
                          .setGroupId(id)
                          .setTopics(null)));
      for (var group : client.send(user, request, 9, OffsetFetchResponseData.class).groups()) {
        if (group.errorCode() != Errors.GROUP_ID_NOT_FOUND.code()) {
          BrokerClient.check(group.errorCode(), "The committed offsets could not be read", null);
        }
        Map<TopicPartition, Long> offsets = new HashMap<>();
        for (var topic : group.topics()) {
          topic.partitions().stream()
              .filter(partition -> partition.committedOffset() >= 0)
              .forEach(
                  partition ->
                      offsets.put(
                          new TopicPartition(topic.name(), partition.partitionIndex()),
                          partition.committedOffset()));
        }
        committed.put(group.groupId(), offsets);
      }
    }
    return committed;
  }

  @Override
  public Optional<Map<TopicPartition, Long>> leaderEnds(Set<TopicPartition> partitions)
      throws IOException {
    if (node.cluster().isEmpty()) {
      return Optional.empty();
    }
    HighWatermarks leaders = new HighWatermarks(cache, node.cluster().get());
    try {
      leaders.read(partitions);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("Interrupted while waiting for other brokers.");
    }
    Map<TopicPartition, Long> ends = new HashMap<>();
    partitions.forEach(name -> leaders.of(name).ifPresent(end -> ends.put(name, end)));
    return Optional.of(ends);
  }

  @Override
  public List<TransactionSummary> transactions(User user) {
    if (cache.find(InternalRecords.TRANSACTIONS).isEmpty()) {
      return List.of();
    }
    var listed =
        client.send(user, new ListTransactionsRequestData(), 1, ListTransactionsResponseData.class);
    BrokerClient.check(listed.errorCode(), "The transactions could not be listed", null);
    List<TransactionSummary> transactions = new ArrayList<>();
    for (List<String> ids :
        slices(
            listed.transactionStates().stream().map(state -> state.transactionalId()).toList())) {
      var request = new DescribeTransactionsRequestData().setTransactionalIds(ids);
      for (var state :
          client
              .send(user, request, 0, DescribeTransactionsResponseData.class)
              .transactionStates()) {
        if (state.errorCode() == Errors.NONE.code()) {
          List<TopicPartition> partitions = new ArrayList<>();
          state.topics().forEach(topic -> add(partitions, topic.topic(), topic.partitions()));
          transactions.add(
              new TransactionSummary(
                  state.transactionalId(),
                  state.producerId(),
                  state.producerEpoch(),
                  state.transactionState(),
                  state.transactionStartTimeMs(),
                  state.transactionTimeoutMs(),
                  partitions));
        }
      }
    }
    return transactions;
  }

  private static void add(List<TopicPartition> target, String topic, List<Integer> partitions) {
    partitions.forEach(index -> target.add(new TopicPartition(topic, index)));
  }

  private static List<List<String>> slices(List<String> ids) {
    List<List<String>> slices = new ArrayList<>();
    int from = 0;
    long chars = 0;
    for (int to = 1; to <= ids.size(); to++) {
      chars += ids.get(to - 1).length();
      if (to == ids.size() || to - from == IDS_PER_REQUEST || chars >= CHARS_PER_REQUEST) {
        slices.add(ids.subList(from, to));
        from = to;
        chars = 0;
      }
    }
    return slices;
  }
}
