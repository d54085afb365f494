package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Sets and removes the configs that throttle a reassignment, as kafka-reassign-partitions does: a
 * rate on the brokers, and the replicas that send and receive on the topics.
 */
final class Throttle {
  private static final String LEADER_RATE = "leader.replication.throttled.rate";
  private static final String FOLLOWER_RATE = "follower.replication.throttled.rate";
  private static final String LEADER_REPLICAS = "leader.replication.throttled.replicas";
  private static final String FOLLOWER_REPLICAS = "follower.replication.throttled.replicas";

  private static final Pattern RATE = Pattern.compile("(\\d{1,13})(?:([KMG])(?:I?B)?)?(?:/S)?");
  private static final long MIN_RATE = 1L << 10;
  private static final long MAX_RATE = 1L << 40;

  private final BrokerAdmin admin;
  private final String rate;

  /** What this run has set. */
  private final Set<ConfigResource> throttled = new HashSet<>();

  Throttle(BrokerAdmin admin, long bytesPerSecond) {
    this.admin = admin;
    this.rate = Long.toString(bytesPerSecond);
  }

  /** The bytes per second of a text such as 50M. */
  static long parseRate(String text) {
    Matcher parts = RATE.matcher(text.toUpperCase(Locale.ROOT));
    if (parts.matches()) {
      int shift = parts.group(2) == null ? 0 : 10 * ("KMG".indexOf(parts.group(2)) + 1);
      long number = Long.parseLong(parts.group(1));
      if (number <= MAX_RATE >> shift && number << shift >= MIN_RATE) {
        return number << shift;
      }
    }
    throw CommandException.usage(
        "--throttle is " + text + ", expected bytes per second from 1K to 1024G, such as 50M.");
  }

  /**
   * Throttles these moves. It replaces the lists of their topics, so pass all moves that are under
   * way. Lists of a whole plan could be too long for a config.
   */
  void apply(Map<TopicPartition, Move> moves) {
    Map<String, Set<String>> senders = new HashMap<>();
    Map<String, Set<String>> receivers = new HashMap<>();
    Set<Integer> brokers = new HashSet<>();
    moves.forEach((partition, move) -> {
      if (!move.added().isEmpty()) {
        addEntries(senders, partition, move.from());
        addEntries(receivers, partition, move.added());
        brokers.addAll(move.from());
        brokers.addAll(move.added());
      }
    });
    Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
    senders.forEach((name, entries) ->
        changes.put(
            Configs.topic(name),
            List.of(
                set(LEADER_REPLICAS, String.join(",", entries)),
                set(FOLLOWER_REPLICAS, String.join(",", receivers.get(name))))));
    // A broker's config is changed through that broker.
    for (ConfigResource broker : runningBrokers(admin)) {
      if (brokers.contains(Integer.valueOf(broker.name())) && !throttled.contains(broker)) {
        changes.put(broker, List.of(set(LEADER_RATE, rate), set(FOLLOWER_RATE, rate)));
      }
    }
    throttled.addAll(changes.keySet());
    alter("the throttle could not be set", changes);
  }

  private static void addEntries(
      Map<String, Set<String>> byTopic, TopicPartition partition, List<Integer> brokers) {
    Set<String> entries = byTopic.computeIfAbsent(partition.topic(), first -> new TreeSet<>());
    brokers.forEach(id -> entries.add(partition.partition() + ":" + id));
  }

  /** Removes the throttle of this run, and any that an interrupted run has left. */
  void remove() {
    String what = "the throttle could not be removed";
    List<ConfigResource> brokers = runningBrokers(admin);
    List<ConfigResource> topics =
        admin
            .await(
                what, admin.admin().listTopics(new ListTopicsOptions().listInternal(true)).names())
            .stream()
            .map(Configs::topic)
            .toList();
    Map<ConfigResource, Collection<AlterConfigOp>> changes = new HashMap<>();
    admin
        .admin()
        .describeConfigs(topics)
        .values()
        .forEach((topic, response) -> {
          boolean hasList =
              admin
                  .awaitUnless(UnknownTopicOrPartitionException.class, what, response)
                  .filter(
                      all -> isList(all.get(LEADER_REPLICAS)) || isList(all.get(FOLLOWER_REPLICAS)))
                  .isPresent();
          if (hasList || throttled.contains(topic)) {
            changes.put(topic, List.of(delete(LEADER_REPLICAS), delete(FOLLOWER_REPLICAS)));
          }
        });
    brokers.forEach(
        broker -> changes.put(broker, List.of(delete(LEADER_RATE), delete(FOLLOWER_RATE))));
    alter(what, changes);
    throttled.clear();
  }

  /** No reassignment sets the wildcard. */
  private static boolean isList(ConfigEntry entry) {
    return entry != null && entry.value() != null && entry.value().contains(":");
  }

  /** Whether a broker has a rate of its own, as far as the user may see that. */
  static boolean isSet(BrokerAdmin admin) {
    return admin.admin().describeConfigs(runningBrokers(admin)).values().values().stream()
        .flatMap(response ->
            admin
                .awaitIfAuthorized("the brokers' configs could not be described", response)
                .stream())
        .map(config -> config.get(FOLLOWER_RATE))
        .anyMatch(entry ->
            entry != null && entry.source() == ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG);
  }

  private void alter(String what, Map<ConfigResource, Collection<AlterConfigOp>> changes) {
    for (KafkaFuture<Void> result :
        admin.admin().incrementalAlterConfigs(changes).values().values()) {
      admin.awaitUnless(UnknownTopicOrPartitionException.class, what, result);
    }
  }

  private static List<ConfigResource> runningBrokers(BrokerAdmin admin) {
    return admin
        .await("the brokers could not be listed", admin.admin().describeCluster().nodes())
        .stream()
        .map(node -> new ConfigResource(ConfigResource.Type.BROKER, node.idString()))
        .toList();
  }

  private static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), OpType.SET);
  }

  private static AlterConfigOp delete(String name) {
    return new AlterConfigOp(new ConfigEntry(name, null), OpType.DELETE);
  }
}
