package io.tidelog.cli.groups;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Progress;
import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.Lag;
import io.tidelog.lag.LogFacts;
import io.tidelog.member.GroupMember;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;

/** Gathers the facts about a group through Kafka's public APIs, by reading them repeatedly. */
final class WatchedGroup implements AutoCloseable {
  private static final int READINGS_PER_PATIENCE = 10;
  private static final Duration POLL = Duration.ofMillis(100);

  /** A partition may still turn out to stand still, or its timestamps to be old. */
  private static final Set<Cause.Kind> PROVISIONAL =
      Set.of(Cause.Kind.UNDECIDED, Cause.Kind.CATCHING_UP, Cause.Kind.SLOWER_THAN_PRODUCERS);

  private final BrokerAdmin admin;
  private final BrokerOptions broker;
  private final InstantSource clock;
  private final String group;
  private final long patienceMs;
  private final long timeoutMs;
  private final KafkaConsumer<byte[], byte[]> consumer;
  private final Progress progress = new Progress(System.nanoTime());

  /** When one of each member's partitions was last seen to move. */
  private final Map<String, Long> commitNanos = new HashMap<>();

  /** When each partition was last seen to have each end offset. */
  private final Map<TopicPartition, TreeMap<Long, Long>> endNanos = new HashMap<>();

  /** Its timestamp is null if there is no record up to the end. */
  private record First(long offset, @Nullable Long timestampMs) {}

  WatchedGroup(
      BrokerAdmin admin, BrokerOptions broker, InstantSource clock, String group, long patienceMs) {
    this.admin = admin;
    this.broker = broker;
    this.clock = clock;
    this.group = group;
    this.patienceMs = patienceMs;
    this.timeoutMs = broker.timeoutMs();
    this.consumer =
        broker.connect(
            Map.of(
                "enable.auto.commit", "false",
                "auto.offset.reset", "earliest",
                "allow.auto.create.topics", "false",
                "isolation.level", "read_uncommitted",
                "max.partition.fetch.bytes", "1",
                "fetch.max.wait.ms", "0"),
            settings -> {
              settings.remove("group.id");
              return new KafkaConsumer<>(
                  settings, new ByteArrayDeserializer(), new ByteArrayDeserializer());
            });
  }

  /**
   * Returns as soon as no partition seems late, or once they have been watched for the patience.
   */
  List<Cause> explain() {
    List<Cause> causes = Explanation.of(read(), patienceMs);
    for (int i = 0; i <= READINGS_PER_PATIENCE && PROVISIONAL.contains(causes.get(0).kind()); i++) {
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(patienceMs / READINGS_PER_PATIENCE));
      causes = Explanation.of(read(), patienceMs);
    }
    return causes;
  }

  private GroupFacts read() {
    Groups groups = new Groups(admin);
    groups.requireExisting(group);
    boolean isShare = groups.isShare(group);
    List<GroupMember> members = groups.members(List.of(group)).get(group);
    Map<TopicPartition, Long> committed =
        isShare ? new HashMap<>() : groups.committed(List.of(group)).get(group);
    Map<TopicPartition, String> owners = new HashMap<>();
    if (!isShare) {
      members.forEach(one -> one.partitions().forEach(name -> owners.put(name, one.id())));
    }
    SortedSet<TopicPartition> names = new TreeSet<>(Partitions.ORDER);
    names.addAll(owners.keySet());
    names.addAll(committed.keySet());
    // The admin client shows no subscriptions, so the assigned topics stand for them.
    Set<String> subscribed =
        owners.keySet().stream().map(TopicPartition::topic).collect(Collectors.toSet());
    Map<TopicPartition, Integer> leaders = leaders(names, subscribed);
    Set<TopicPartition> unowned = new HashSet<>(names);
    unowned.removeIf(name -> owners.containsKey(name) || !subscribed.contains(name.topic()));
    Map<TopicPartition, Long> positions = new HashMap<>(committed);
    unowned.forEach(name -> positions.putIfAbsent(name, 0L));
    Map<TopicPartition, LogFacts> logs = logs(leaders.keySet(), positions);

    long nowNanos = System.nanoTime();
    committed.keySet().retainAll(names);
    owners.keySet().retainAll(names);
    committed.forEach((name, offset) -> {
      if (owners.containsKey(name) && progress.committed(name).orElse(offset) != offset) {
        commitNanos.put(owners.get(name), nowNanos);
      }
    });
    Map<TopicPartition, Long> ends = new HashMap<>();
    logs.forEach((name, log) -> ends.put(name, log.end()));
    List<Progress.Sample> history =
        new Lag(committed, ends).addTo(progress, owners.keySet(), nowNanos);
    List<GroupFacts.Part> parts = new ArrayList<>();
    for (TopicPartition name : names) {
      Long offset = committed.get(name);
      parts.add(
          new GroupFacts.Part(
              name.topic(),
              name.partition(),
              leaders.get(name),
              offset,
              owners.get(name),
              progress.unmovedMs(name, offset, nowNanos),
              logs.get(name),
              null));
    }
    return new GroupFacts(
        group,
        isShare,
        groups.state(group).toString(),
        agoMs(commitNanos.values().stream().max(Long::compare).orElse(null), nowNanos),
        0,
        progress.calmMs(nowNanos),
        members.stream().map(one -> member(one, nowNanos)).toList(),
        parts.stream().filter(part -> part.owner() != null || part.committed() != null).toList(),
        parts.stream()
            .filter(part -> unowned.contains(new TopicPartition(part.topic(), part.partition())))
            .toList(),
        history,
        List.of(),
        List.of(),
        List.of(),
        List.of());
  }

  /** Kafka does not say when a member joined, so it counts as settled. */
  private GroupFacts.Member member(GroupMember one, long nowNanos) {
    return new GroupFacts.Member(
        one.id(),
        Caller.ofMember(one.clientId(), one.host()),
        one.partitions().size(),
        patienceMs,
        agoMs(commitNanos.get(one.id()), nowNanos));
  }

  private static @Nullable Long agoMs(@Nullable Long nanos, long nowNanos) {
    return nanos == null ? null : Long.valueOf(TimeUnit.NANOSECONDS.toMillis(nowNanos - nanos));
  }

  /**
   * Of the partitions that have one. It removes those that do not exist from the set, and adds the
   * others of the subscribed topics.
   */
  private Map<TopicPartition, Integer> leaders(
      SortedSet<TopicPartition> names, Set<String> subscribed) {
    Map<TopicPartition, Integer> leaders = new HashMap<>();
    var topics = names.stream().map(TopicPartition::topic).distinct().toList();
    for (var topic : admin.admin().describeTopics(topics).topicNameValues().entrySet()) {
      var partitions =
          admin
              .awaitUnless(
                  List.of(UnknownTopicOrPartitionException.class, AuthorizationException.class),
                  "the topics could not be described",
                  topic.getValue())
              .map(TopicDescription::partitions)
              .orElse(List.of());
      names.removeIf(
          name -> name.topic().equals(topic.getKey()) && name.partition() >= partitions.size());
      for (var one : partitions) {
        TopicPartition name = new TopicPartition(topic.getKey(), one.partition());
        if (subscribed.contains(name.topic())) {
          names.add(name);
        }
        if (one.leader() != null && one.leader().id() >= 0 && names.contains(name)) {
          leaders.put(name, one.leader().id());
        }
      }
    }
    return leaders;
  }

  private Map<TopicPartition, LogFacts> logs(
      Collection<TopicPartition> led, Map<TopicPartition, Long> committed) {
    Partitions lookup = new Partitions(admin);
    var starts = lookup.available(led, OffsetSpec.earliest(), IsolationLevel.READ_UNCOMMITTED);
    var stables =
        lookup.available(starts.keySet(), OffsetSpec.latest(), IsolationLevel.READ_COMMITTED);
    long readNanos = System.nanoTime();
    var ends = lookup.availableEndOffsets(stables.keySet());
    Map<TopicPartition, Long> unread = new HashMap<>();
    ends.forEach((name, end) -> {
      if (committed.containsKey(name)) {
        unread.put(name, Math.min(end, Math.max(committed.get(name), starts.get(name))));
      }
    });
    Map<TopicPartition, First> firsts = firstRecords(unread, ends);
    stables.keySet().retainAll(ends.keySet());
    Map<TopicPartition, First> open = firstRecords(stables, ends);
    Map<TopicPartition, LogFacts> logs = new HashMap<>();
    ends.forEach((name, end) -> {
      endNanos.computeIfAbsent(name, fresh -> new TreeMap<>()).put(end, readNanos);
      First first = firsts.get(name);
      First held = open.get(name);
      logs.put(
          name,
          new LogFacts(
              starts.get(name),
              stables.get(name),
              end,
              first == null ? unread.getOrDefault(name, starts.get(name)) : first.offset,
              first == null ? null : Long.valueOf(ageMs(name, first)),
              held == null || held.timestampMs == null ? null : Long.valueOf(ageMs(name, held)),
              null,
              null,
              null));
    });
    return logs;
  }

  /** A record arrived after the last reading that lacked it, whatever its timestamp says. */
  private long ageMs(TopicPartition name, First first) {
    long ageMs = first.timestampMs == null ? 0 : Math.max(0, clock.millis() - first.timestampMs);
    Map.Entry<Long, Long> before = endNanos.get(name).floorEntry(first.offset);
    return before == null ? ageMs : Math.min(ageMs, agoMs(before.getValue(), System.nanoTime()));
  }

  /** Leaves out the partitions that cannot be read. */
  private Map<TopicPartition, First> firstRecords(
      Map<TopicPartition, Long> from, Map<TopicPartition, Long> ends) {
    Map<TopicPartition, First> found = new HashMap<>();
    consumer.assign(from.keySet());
    consumer.resume(from.keySet());
    from.forEach(consumer::seek);
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
    try {
      while (true) {
        for (TopicPartition name : from.keySet()) {
          if (!found.containsKey(name) && consumer.position(name) >= ends.get(name)) {
            found.put(name, new First(ends.get(name), null));
          }
        }
        consumer.pause(found.keySet());
        if (found.size() == from.size() || System.nanoTime() - deadlineNanos > 0) {
          return found;
        }
        for (ConsumerRecord<?, ?> one : consumer.poll(POLL)) {
          found.putIfAbsent(
              new TopicPartition(one.topic(), one.partition()),
              new First(one.offset(), one.timestamp()));
        }
      }
    } catch (AuthorizationException _) {
      return found; // The user may lack Read, which only leaves the ages unknown.
    } catch (KafkaException e) {
      throw broker.failure("the group's next records could not be read", e);
    }
  }

  @Override
  public void close() {
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
