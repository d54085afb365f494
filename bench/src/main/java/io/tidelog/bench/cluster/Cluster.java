package io.tidelog.bench.cluster;

import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.bench.wire.Pause;
import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import javax.net.SocketFactory;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** Three nodes as an administrator sees them. Closing it kills them. */
public final class Cluster implements AutoCloseable {
  private static final int REPLICAS = ThreeNodes.IDS.size();
  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final long POLL_MS = 100;

  private final ThreeNodes nodes;
  private final Map<String, String> security;
  private final SocketFactory sockets;
  private final Admin admin;
  private int names;

  /** A topic with a replica on every node, and as many leaders on each. */
  public record Topic(String name, int partitions) {}

  /** A cluster without TLS. */
  public Cluster(ThreeNodes nodes) {
    this(nodes, Map.of(), SocketFactory.getDefault());
  }

  /**
   * @param security the settings with which Kafka's clients connect
   * @param sockets the same for raw connections
   */
  Cluster(ThreeNodes nodes, Map<String, String> security, SocketFactory sockets) {
    this.nodes = nodes;
    this.security = security;
    this.sockets = sockets;
    Map<String, Object> settings = clientSettings();
    settings.put("request.timeout.ms", (int) TIMEOUT.toMillis());
    settings.put("default.api.timeout.ms", (int) TIMEOUT.toMillis());
    settings.put("reconnect.backoff.max.ms", POLL_MS);
    settings.put("retry.backoff.max.ms", POLL_MS);
    this.admin = Admin.create(settings);
  }

  /** A new map with the settings that every client needs. */
  Map<String, Object> clientSettings() {
    Map<String, Object> settings = new HashMap<>(security);
    settings.put("bootstrap.servers", nodes.bootstrap());
    settings.put("enable.metrics.push", false);
    return settings;
  }

  /** A producer with these settings beside its defaults, which include acks=all. */
  KafkaProducer<byte[], byte[]> producer(Map<String, Object> settings) {
    Map<String, Object> all = clientSettings();
    all.putAll(settings);
    return new KafkaProducer<>(all, new ByteArraySerializer(), new ByteArraySerializer());
  }

  SocketFactory sockets() {
    return sockets;
  }

  /** A name for a topic or a group that no other call returns. */
  String newName() {
    return "load-" + names++;
  }

  ThreeNodes nodes() {
    return nodes;
  }

  public void awaitNodes() throws Exception {
    await("all nodes have joined", () -> admin.describeCluster().nodes().get().size() == REPLICAS);
  }

  public int activeController() throws Exception {
    return admin.describeMetadataQuorum().quorumInfo().get().leaderId();
  }

  /** Returns when every partition is served. */
  Topic createTopic(int partitions) throws Exception {
    Topic topic = new Topic(newName(), partitions);
    create(topic, Map.of("file.delete.delay.ms", "100"));
    return topic;
  }

  /** The same with these configs, and min.insync.replicas=2. */
  public void create(Topic topic, Map<String, String> configs) throws Exception {
    Map<String, String> all = new HashMap<>(configs);
    all.put("min.insync.replicas", "2");
    NewTopic wanted = new NewTopic(topic.name(), topic.partitions(), (short) REPLICAS).configs(all);
    admin.createTopics(List.of(wanted)).all().get();
    await("the new topic is served", () -> isInSync(topic) && records(topic) == 0);
  }

  /** Creates topics in one request, and returns when their partitions have leaders. */
  void createAll(List<Topic> topics) throws Exception {
    admin
        .createTopics(
            topics.stream()
                .map(topic -> new NewTopic(topic.name(), topic.partitions(), (short) REPLICAS))
                .toList())
        .all()
        .get();
    List<String> created = topics.stream().map(Topic::name).toList();
    await(
        "the new topics are known",
        () -> describe(created).values().stream().allMatch(Cluster::isInSync));
  }

  /** A topic of one partition that only node 1 has. */
  Topic createUnreplicatedTopic() throws Exception {
    Topic topic = new Topic(newName(), 1);
    NewTopic wanted =
        new NewTopic(topic.name(), Map.of(0, List.of(1)))
            .configs(Map.of("file.delete.delay.ms", "100"));
    admin.createTopics(List.of(wanted)).all().get();
    await("the new topic is served", () -> records(topic) == 0);
    return topic;
  }

  /** Returns when these replicas of the first partition are in sync. */
  public void reassign(Topic topic, List<Integer> replicas) throws Exception {
    admin
        .alterPartitionReassignments(
            Map.of(
                new TopicPartition(topic.name(), 0),
                Optional.of(new NewPartitionReassignment(replicas))))
        .all()
        .get();
    await(
        "the reassignment has ended", () -> describe(topic).get(0).isr().size() == replicas.size());
  }

  /** Changes the order of each partition's replicas, which changes no leader. */
  void reorder(Topic topic, IntFunction<List<Integer>> replicas) throws Exception {
    Map<TopicPartition, Optional<NewPartitionReassignment>> orders = new HashMap<>();
    for (int i = 0; i < topic.partitions(); i++) {
      orders.put(
          new TopicPartition(topic.name(), i),
          Optional.of(new NewPartitionReassignment(replicas.apply(i))));
    }
    admin.alterPartitionReassignments(orders).all().get();
  }

  void awaitLeaders(Topic topic, IntUnaryOperator leaderOfPartition) throws Exception {
    awaitEach(
        "the partitions have their new leaders",
        topic,
        each ->
            each.leader() != null
                && each.leader().id() == leaderOfPartition.applyAsInt(each.partition()));
  }

  void awaitOutOfSync(Topic topic, int node) throws Exception {
    awaitEach(
        "node " + node + " has left the ISRs",
        topic,
        each -> each.isr().stream().noneMatch(member -> member.id() == node));
  }

  private void awaitEach(String what, Topic topic, Predicate<TopicPartitionInfo> property)
      throws Exception {
    await(what, () -> describe(topic).stream().allMatch(property));
  }

  void delete(Topic topic) throws Exception {
    admin.deleteTopics(List.of(topic.name())).all().get();
  }

  /** Fails unless the topic has exactly the records that were acknowledged. */
  public void requireRecords(Topic topic, long acknowledged) throws Exception {
    long found = records(topic);
    if (found != acknowledged) {
      throw new IOException(
          acknowledged + " records were acknowledged, but the topic has " + found);
    }
  }

  private long records(Topic topic) throws Exception {
    Map<TopicPartition, OffsetSpec> ends = new HashMap<>();
    for (int i = 0; i < topic.partitions(); i++) {
      ends.put(new TopicPartition(topic.name(), i), OffsetSpec.latest());
    }
    return admin.listOffsets(ends).all().get().values().stream()
        .mapToLong(end -> end.offset())
        .sum();
  }

  /** Fails if a replica has left the ISR, because the load then did less than it claims. */
  void requireInSync(Topic topic) throws Exception {
    if (!isInSync(topic)) {
      throw new IOException("a replica has left the ISR: " + describe(topic));
    }
  }

  public void awaitInSync(Topic topic) throws Exception {
    await("all replicas are in sync", () -> isInSync(topic));
  }

  void awaitAllInSync() throws Exception {
    await("all replicas are in sync", this::areAllInSync);
  }

  boolean areAllInSync() throws Exception {
    return describe(allTopics()).values().stream().allMatch(Cluster::isInSync);
  }

  private boolean isInSync(Topic topic) throws Exception {
    return describe(topic).stream().allMatch(partition -> partition.isr().size() == REPLICAS);
  }

  private static boolean isInSync(TopicPartitionInfo partition) {
    return partition.leader() != null && partition.isr().size() == partition.replicas().size();
  }

  /** Returns when other nodes lead all partitions of a node that was killed. */
  void awaitLeadersOtherThan(int killed) throws Exception {
    poll(
        "all partitions have new leaders",
        () ->
            describe(allTopics()).values().stream()
                .map(TopicPartitionInfo::leader)
                .allMatch(leader -> leader != null && !leader.isEmpty() && leader.id() != killed));
  }

  /** Gives a node that has restarted its partitions back. */
  public void electPreferredLeaders(Topic topic) throws Exception {
    electPreferredLeaders(List.of(topic.name()));
  }

  private void electPreferredLeaders(Collection<String> topics) throws Exception {
    await(
        "the preferred replicas lead",
        () -> {
          Map<TopicPartition, TopicPartitionInfo> moved = describe(topics);
          moved.values().removeIf(each -> each.replicas().get(0).equals(each.leader()));
          if (!moved.isEmpty()) {
            admin.electLeaders(ElectionType.PREFERRED, moved.keySet()).partitions().get();
          }
          return moved.isEmpty();
        });
  }

  void electAllPreferredLeaders() throws Exception {
    electPreferredLeaders(allTopics());
  }

  private Set<String> allTopics() throws Exception {
    return admin.listTopics(new ListTopicsOptions().listInternal(true)).names().get();
  }

  List<TopicPartitionInfo> describe(Topic topic) throws Exception {
    return List.copyOf(describe(List.of(topic.name())).values());
  }

  private Map<TopicPartition, TopicPartitionInfo> describe(Collection<String> topics)
      throws Exception {
    Map<TopicPartition, TopicPartitionInfo> partitions = new LinkedHashMap<>();
    for (var topic : admin.describeTopics(topics).allTopicNames().get().values()) {
      for (TopicPartitionInfo partition : topic.partitions()) {
        partitions.put(new TopicPartition(topic.name(), partition.partition()), partition);
      }
    }
    return partitions;
  }

  private void await(String what, Callable<Boolean> condition) throws Exception {
    poll(
        what,
        () -> {
          nodes.requireAlive();
          return condition.call();
        });
  }

  /** Describing thousands of partitions is work for a node, so slow checks are rarer. */
  private static void poll(String what, Callable<Boolean> condition) throws Exception {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (System.nanoTime() < deadline) {
      long begunNs = System.nanoTime();
      try {
        if (condition.call()) {
          return;
        }
      } catch (ExecutionException e) {
        if (!(e.getCause() instanceof RetriableException)) {
          throw e;
        }
      }
      long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begunNs);
      Pause.millis(Math.max(POLL_MS, Math.min(tookMs, 5 * POLL_MS)));
    }
    throw new IOException("timed out after " + TIMEOUT + ", waiting until " + what);
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    nodes.close();
  }
}
