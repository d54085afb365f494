package io.tidelog.console.backend;

import io.tidelog.console.http.HttpException;
import io.tidelog.console.http.User;
import io.tidelog.inspect.GroupMember;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.Lag;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/**
 * What one user may see, for one request. A listing leaves out what the user may not describe; a
 * lookup by name fails with status 403.
 */
public final class Cluster {
  /** By topic, then by partition. */
  public static final Comparator<TopicPartition> PARTITION_ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  private final Backend backend;
  private final User user;
  private final Map<String, Optional<TopicData>> found = new HashMap<>();

  Cluster(Backend backend, User user) {
    this.backend = backend;
    this.user = user;
  }

  public Identity identity() throws IOException {
    return backend.identity();
  }

  /** Empty outside a cluster. It applies no ACLs. */
  public Optional<Peers> peers() {
    return backend.peers();
  }

  /** By name. */
  public List<TopicData> topics() throws IOException {
    return backend.topics().stream()
        .filter(topic -> mayDescribe(topic.name()))
        .sorted(Comparator.comparing(TopicData::name))
        .toList();
  }

  /** The ACL is checked first, so that the status does not reveal whether the topic exists. */
  public TopicData topic(String name) throws IOException {
    user.require(Permission.DESCRIBE_TOPIC, name);
    return backend
        .topic(name)
        .orElseThrow(() -> HttpException.notFound("Topic %s does not exist.".formatted(name)));
  }

  /** A topic whose records the user may read. */
  public TopicData readableTopic(String name) throws IOException {
    user.require(Permission.READ_TOPIC, name);
    return topic(name);
  }

  /** Empty if the partition does not exist here, or the user may not describe it. */
  public Optional<PartitionData> find(TopicPartition partition) throws IOException {
    String name = partition.topic();
    if (!found.containsKey(name)) {
      found.put(name, mayDescribe(name) ? backend.topic(name) : Optional.empty());
    }
    return found.get(name).flatMap(topic -> topic.find(partition.partition()));
  }

  /** Whether the partition exists, but this broker has no replica of it that is in sync. */
  public boolean isElsewhere(TopicPartition partition) throws IOException {
    boolean isLocal = find(partition).isPresent();
    Integer nodeId = peers().map(Peers::nodeId).orElse(null);
    return found
        .get(partition.topic())
        .flatMap(topic -> topic.replicaSet(partition.partition()))
        .filter(replicas -> !isLocal || !replicas.isr().contains(nodeId))
        .isPresent();
  }

  public List<Config> topicConfigs(String name) throws IOException {
    user.require(Permission.DESCRIBE_TOPIC_CONFIGS, name);
    if (backend.topic(name).isEmpty()) {
      throw HttpException.notFound("Topic %s does not exist.".formatted(name));
    }
    return backend.topicConfigs(user, name);
  }

  public List<Config> brokerConfigs() throws IOException {
    user.require(Permission.DESCRIBE_CLUSTER_CONFIGS);
    return backend.brokerConfigs(user);
  }

  /** By id. */
  public List<GroupSummary> groups() throws IOException {
    return backend.groups(user).stream()
        .filter(group -> user.may(Permission.DESCRIBE_GROUP, group.id()))
        .sorted(Comparator.comparing(GroupSummary::id))
        .toList();
  }

  public GroupSummary group(String id) throws IOException {
    user.require(Permission.DESCRIBE_GROUP, id);
    return backend.groups(user).stream()
        .filter(group -> group.id().equals(id))
        .findFirst()
        .orElseThrow(() -> HttpException.notFound(whyNotHere(id)));
  }

  private String whyNotHere(String groupId) {
    return peers()
        .flatMap(peers -> peers.otherCoordinator(groupId))
        .map(
            id ->
                "Broker %d is the coordinator for group %s. Use its console."
                    .formatted(id, groupId))
        .orElse("Group %s does not exist.".formatted(groupId));
  }

  /** By group id. A group is absent if the broker does not show its members to the user. */
  public Map<String, List<GroupMember>> members(List<GroupSummary> groups) throws IOException {
    Map<String, List<GroupMember>> members = new HashMap<>(backend.members(user, groups));
    members.replaceAll(
        (group, all) ->
            all.stream()
                .map(
                    m ->
                        new GroupMember(
                            m.id(),
                            m.instanceId(),
                            m.clientId(),
                            m.host(),
                            visible(m.partitions())))
                .sorted(Comparator.comparing(GroupMember::id))
                .toList());
    return members;
  }

  /** The committed offsets and the lag of each group, by group id. */
  public Map<String, Lag> lags(List<GroupSummary> groups) throws IOException {
    Map<String, Map<TopicPartition, Long>> committed =
        backend.committed(user, groups.stream().map(GroupSummary::id).toList());
    Map<TopicPartition, Long> ends = new HashMap<>();
    Set<TopicPartition> partitions = new HashSet<>();
    Map<String, Lag> lags = new HashMap<>();
    for (GroupSummary group : groups) {
      Map<TopicPartition, Long> offsets =
          new HashMap<>(committed.getOrDefault(group.id(), Map.of()));
      offsets.keySet().removeIf(partition -> !mayDescribe(partition.topic()));
      partitions.addAll(offsets.keySet());
      lags.put(group.id(), new Lag(offsets, ends));
    }
    ends.putAll(endsOf(partitions));
    return lags;
  }

  private Map<TopicPartition, Long> endsOf(Set<TopicPartition> partitions) throws IOException {
    Optional<Map<TopicPartition, Long>> ofLeaders = backend.leaderEnds(partitions);
    if (ofLeaders.isPresent()) {
      return ofLeaders.get();
    }
    Map<TopicPartition, Long> ends = new HashMap<>();
    for (TopicPartition partition : partitions) {
      Optional<PartitionData> log = find(partition);
      if (log.isPresent()) {
        ends.put(partition, log.get().endOffset());
      }
    }
    return ends;
  }

  /** By transactional id. */
  public List<TransactionSummary> transactions() throws IOException {
    return backend.transactions(user).stream()
        .filter(t -> user.may(Permission.DESCRIBE_TRANSACTIONAL_ID, t.id()))
        .map(
            t ->
                new TransactionSummary(
                    t.id(),
                    t.producerId(),
                    t.producerEpoch(),
                    t.state(),
                    t.startMs(),
                    t.timeoutMs(),
                    visible(t.partitions())))
        .sorted(Comparator.comparing(TransactionSummary::id))
        .toList();
  }

  private List<TopicPartition> visible(Collection<TopicPartition> partitions) {
    return partitions.stream()
        .filter(partition -> mayDescribe(partition.topic()))
        .sorted(PARTITION_ORDER)
        .toList();
  }

  private boolean mayDescribe(String topic) {
    return user.may(Permission.DESCRIBE_TOPIC, topic);
  }
}
