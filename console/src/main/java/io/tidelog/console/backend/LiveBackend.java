package io.tidelog.console.backend;

import io.tidelog.config.ConfigLookup;
import io.tidelog.disk.Disk;
import io.tidelog.http.User;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import io.tidelog.metrics.snapshot.ReplicaSet;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.storage.config.LogSettings;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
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
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.ConfigurationsImage;

/**
 * The running broker and its cluster, for one request. Topics come from the metadata cache;
 * configs, groups and transactions come from the requests that an admin client would send. A
 * coordinator is asked only if its topic exists, because the first request would create it.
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
  private final User user;
  private final Nodes nodes;

  LiveBackend(CombinedNode node, Disk disk, BrokerClient client, User user) {
    this.user = user;
    this.nodes = new Nodes(node, client, user);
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
        .forEach(partition -> partitions.add(new LivePartition(disk, partition, node.features())));
    return new TopicData(
        topic.name(),
        topic.id().toString(),
        topic.isInternal(),
        partitions,
        topic.partitionCount(),
        ReplicaSet.of(cache, topic));
  }

  @Override
  public LogSettings settings(TopicData topic) {
    if (!topic.partitions().isEmpty()) {
      return Backend.super.settings(topic);
    }
    ConfigurationsImage configs = cache.image().configs();
    return cache
        .configs()
        .logSettings(configs, configs.configMapForResource(ConfigLookup.topic(topic.name())));
  }

  @Override
  public Optional<Nodes> nodes() {
    return Optional.of(nodes);
  }

  @Override
  public Optional<Peers> peers() {
    return node.cluster().map(control -> new Peers(cache, control));
  }

  @Override
  public List<Config> topicConfigs(String topic) {
    return configs(ConfigResource.Type.TOPIC, topic);
  }

  @Override
  public List<Config> brokerConfigs() {
    return configs(ConfigResource.Type.BROKER, Integer.toString(cache.node().nodeId()));
  }

  private List<Config> configs(ConfigResource.Type type, String name) {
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
  public List<GroupSummary> groups() {
    return cache
        .find(InternalRecords.OFFSETS)
        .map(nodes::leaders)
        .map(this::groupsOn)
        .orElse(List.of());
  }

  @Override
  public Optional<GroupSummary> group(String id) {
    if (cache.find(InternalRecords.OFFSETS).isEmpty()) {
      return Optional.empty();
    }
    Optional<GroupSummary> found =
        groupsOn(nodes.leader(nodes.statePartition(InternalRecords.OFFSETS, id)).stream().toList())
            .stream()
            .filter(group -> group.id().equals(id))
            .findFirst();
    if (found.isEmpty() && !nodes.missing().isEmpty()) {
      throw nodes.unavailable();
    }
    return found;
  }

  /** During a failover, two coordinators may list the same group. */
  private List<GroupSummary> groupsOn(List<Integer> coordinators) {
    Map<String, GroupSummary> groups = new HashMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    for (int coordinator : coordinators) {
      round.send(
          coordinator,
          new ListGroupsRequestData(),
          5,
          ListGroupsResponseData.class,
          (id, listed) -> {
            if (nodes.succeeded(id, listed.errorCode())) {
              listed.groups().forEach(group -> groups.put(group.groupId(), summary(group)));
            }
          });
      checkThatItListsAll(round, coordinator);
    }
    round.await();
    return List.copyOf(groups.values());
  }

  /**
   * A broker silently filters a listing for a node without Describe on the cluster. This request
   * needs that permission, and asks for nothing.
   */
  private void checkThatItListsAll(Nodes.Round round, int coordinator) {
    if (coordinator != nodes.self() && node.access().isEnforced()) {
      round.send(
          coordinator,
          new DescribeLogDirsRequestData(),
          4,
          DescribeLogDirsResponseData.class,
          (id, response) -> nodes.succeeded(id, response.errorCode()));
    }
  }

  private static GroupSummary summary(ListGroupsResponseData.ListedGroup group) {
    return new GroupSummary(
        group.groupId(),
        group.groupType().toLowerCase(Locale.ROOT),
        group.protocolType(),
        group.groupState());
  }

  /** Passes the ids on in slices, each with its coordinator. */
  private void byCoordinator(
      String topic, List<String> ids, BiConsumer<Integer, List<String>> send) {
    nodes
        .byLeader(ids, id -> nodes.statePartition(topic, id))
        .forEach(
            (coordinator, own) -> slices(own).forEach(slice -> send.accept(coordinator, slice)));
  }

  @Override
  public Map<String, List<GroupMember>> members(List<GroupSummary> groups) {
    Map<String, List<GroupMember>> members = new HashMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    byCoordinator(
        InternalRecords.OFFSETS,
        idsOfType(groups, "classic"),
        (coordinator, ids) ->
            round.send(
                coordinator,
                new DescribeGroupsRequestData().setGroups(ids),
                5,
                DescribeGroupsResponseData.class,
                (id, response) -> addMembers(response, members)));
    byCoordinator(
        InternalRecords.OFFSETS,
        idsOfType(groups, "consumer"),
        (coordinator, ids) ->
            round.send(
                coordinator,
                new ConsumerGroupDescribeRequestData().setGroupIds(ids),
                1,
                ConsumerGroupDescribeResponseData.class,
                (id, response) -> addMembers(response, members)));
    byCoordinator(
        InternalRecords.OFFSETS,
        idsOfType(groups, "streams"),
        (coordinator, ids) ->
            round.send(
                coordinator,
                new StreamsGroupDescribeRequestData().setGroupIds(ids),
                0,
                StreamsGroupDescribeResponseData.class,
                (id, response) -> addMembers(response, members)));
    byCoordinator(
        InternalRecords.OFFSETS,
        idsOfType(groups, "share"),
        (coordinator, ids) -> new ShareQueries(nodes).members(round, coordinator, ids, members));
    round.await();
    return members;
  }

  @Override
  public Map<String, Lag> startOffsets(List<String> groupIds) {
    Map<String, Lag> lags = new HashMap<>();
    // The coordinator asks other brokers in turn.
    Nodes.Round round = nodes.round(Nodes.READ_MS);
    byCoordinator(
        InternalRecords.OFFSETS,
        groupIds,
        (coordinator, ids) -> new ShareQueries(nodes).startOffsets(round, coordinator, ids, lags));
    round.await();
    return lags;
  }

  private static List<String> idsOfType(List<GroupSummary> groups, String type) {
    return groups.stream()
        .filter(group -> group.type().equals(type))
        .map(GroupSummary::id)
        .toList();
  }

  private static void addMembers(
      DescribeGroupsResponseData response, Map<String, List<GroupMember>> members) {
    for (var group : response.groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        members.put(group.groupId(), GroupMember.of(group));
      }
    }
  }

  private static void addMembers(
      ConsumerGroupDescribeResponseData response, Map<String, List<GroupMember>> members) {
    for (var group : response.groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        members.put(group.groupId(), GroupMember.of(group));
      }
    }
  }

  private static void addMembers(
      StreamsGroupDescribeResponseData response, Map<String, List<GroupMember>> members) {
    for (var group : response.groups()) {
      if (group.errorCode() == Errors.NONE.code()) {
        members.put(group.groupId(), GroupMember.of(group));
      }
    }
  }

  @Override
  public Map<String, Map<TopicPartition, Long>> committed(List<String> groupIds) {
    Map<String, Map<TopicPartition, Long>> committed = new HashMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    byCoordinator(
        InternalRecords.OFFSETS,
        groupIds,
        (coordinator, ids) -> {
          OffsetFetchRequestData request = new OffsetFetchRequestData();
          for (String id : ids) {
            request
                .groups()
                .add(
                    new OffsetFetchRequestData.OffsetFetchRequestGroup()
                        .setGroupId(id)
                        .setTopics(null));
          }
          round.send(
              coordinator,
              request,
              9,
              OffsetFetchResponseData.class,
              (id, response) -> {
                for (var group : response.groups()) {
                  if (group.errorCode() == Errors.GROUP_ID_NOT_FOUND.code()
                      || nodes.succeeded(id, group.errorCode())) {
                    committed.put(group.groupId(), offsetsOf(group));
                  }
                }
              });
        });
    round.await();
    return committed;
  }

  private static Map<TopicPartition, Long> offsetsOf(
      OffsetFetchResponseData.OffsetFetchResponseGroup group) {
    Map<TopicPartition, Long> offsets = new HashMap<>();
    for (var topic : group.topics()) {
      for (var partition : topic.partitions()) {
        if (partition.committedOffset() >= 0) {
          offsets.put(
              new TopicPartition(topic.name(), partition.partitionIndex()),
              partition.committedOffset());
        }
      }
    }
    return offsets;
  }

  @Override
  public List<TransactionSummary> transactions(List<String> transactionalIds) {
    List<TransactionSummary> transactions = new ArrayList<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    byCoordinator(
        InternalRecords.TRANSACTIONS,
        transactionalIds,
        (coordinator, ids) ->
            round.send(
                coordinator,
                new DescribeTransactionsRequestData().setTransactionalIds(ids),
                0,
                DescribeTransactionsResponseData.class,
                (id, response) -> {
                  for (var state : response.transactionStates()) {
                    if (state.errorCode() != Errors.TRANSACTIONAL_ID_NOT_FOUND.code()
                        && nodes.succeeded(id, state.errorCode())) {
                      transactions.add(summary(state));
                    }
                  }
                }));
    round.await();
    return transactions;
  }

  @Override
  public SortedMap<String, String> transactionStates(boolean onlyOpen) {
    List<Integer> coordinators =
        cache.find(InternalRecords.TRANSACTIONS).map(nodes::leaders).orElse(List.of());
    List<String> filter = onlyOpen ? List.copyOf(TransactionSummary.OPEN_STATES) : List.of();
    SortedMap<String, String> states = new TreeMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    for (int coordinator : coordinators) {
      round.send(
          coordinator,
          new ListTransactionsRequestData().setStateFilters(filter),
          1,
          ListTransactionsResponseData.class,
          (id, listed) -> {
            if (nodes.succeeded(id, listed.errorCode())) {
              for (var row : listed.transactionStates()) {
                states.put(row.transactionalId(), row.transactionState());
              }
            }
          });
      checkThatItListsAll(round, coordinator);
    }
    round.await();
    return states;
  }

  private static TransactionSummary summary(
      DescribeTransactionsResponseData.TransactionState state) {
    List<TopicPartition> partitions = new ArrayList<>();
    state.topics().forEach(topic -> add(partitions, topic.topic(), topic.partitions()));
    return new TransactionSummary(
        state.transactionalId(),
        state.producerId(),
        state.producerEpoch(),
        state.transactionState(),
        state.transactionStartTimeMs(),
        state.transactionTimeoutMs(),
        partitions);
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
