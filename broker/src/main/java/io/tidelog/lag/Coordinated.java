package io.tidelog.lag;

import com.google.re2j.Pattern;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.member.GroupMember;
import io.tidelog.member.Subscription;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListGroupsResponseData.ListedGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Reads the groups of this node's coordinator. The methods block, and throw one of Kafka's API
 * exceptions if the coordinator cannot respond.
 *
 * @param waitNanos how long the next response may take
 */
record Coordinated(
    Groups groups, MetadataCache cache, boolean hasAuthorizer, LongSupplier waitNanos) {
  static final Comparator<TopicPartition> ORDER =
      Comparator.comparing(TopicPartition::topic).thenComparingInt(TopicPartition::partition);

  /** A request that is on its way. The thread that awaits it also decodes the response. */
  interface Pending<T> {
    T await() throws InterruptedException;
  }

  /**
   * Those of the partitions that exist, without the end offsets. With an error, some are absent.
   */
  record Offsets(Lag lag, Errors error) {}

  /** The periodic readings need no subscription, so it is decoded on demand. */
  record Described(List<GroupMember> members, Supplier<Subscription> subscription) {}

  /** While no group exists, every node can say so. */
  boolean has(String groupId) {
    return cache
        .find(Topic.GROUP_METADATA_TOPIC_NAME)
        .flatMap(offsets ->
            offsets.partition(LazyCoordinator.partitionFor(groupId, offsets.partitionCount())))
        .map(Partition::isLeader)
        .orElse(true);
  }

  /** A listing starts the coordinator, so do not ask without a reason. */
  boolean mayHaveGroups() {
    return cache.find(Topic.GROUP_METADATA_TOPIC_NAME).stream()
        .flatMap(topic -> topic.ledPartitions().stream())
        .map(partition -> partition.log().view())
        .anyMatch(view -> view.end() > view.start());
  }

  /** With an error, it has the groups that are loaded. */
  ListGroupsResponseData listing() throws InterruptedException {
    return await(groups.list(null, new ListGroupsRequestData()));
  }

  /** By id. */
  Map<String, ListedGroup> list() throws InterruptedException {
    ListGroupsResponseData listing = listing();
    Errors.forCode(listing.errorCode()).maybeThrow();
    Map<String, ListedGroup> listed = new HashMap<>();
    listing.groups().forEach(group -> listed.put(group.groupId(), group));
    return listed;
  }

  static boolean isShare(ListedGroup group) {
    return group.groupType().equals("share");
  }

  static boolean isEmpty(ListedGroup group) {
    return group.groupState().equals("Empty");
  }

  /** Of the partitions that exist. A share group has none. */
  Map<TopicPartition, Long> committed(ListedGroup group) throws InterruptedException {
    if (isShare(group)) {
      return Map.of();
    }
    Offsets offsets = groups.readOnCaller(group.groupId(), () -> offsets(group)).await();
    offsets.error().maybeThrow();
    return offsets.lag().committed();
  }

  /** The committed offsets, or the start offsets of a share group. */
  Pending<Offsets> offsets(ListedGroup group) {
    if (isShare(group)) {
      var all = new DescribeShareGroupOffsetsRequestGroup().setGroupId(group.groupId());
      return then(groups.describeShareOffsets(null, all.setTopics(null)), Coordinated::starts);
    }
    var all = new OffsetFetchRequestGroup().setGroupId(group.groupId()).setTopics(null);
    return then(groups.fetchOffsets(null, all, Groups.Stability.LAST_COMMITTED), this::commits);
  }

  private Offsets commits(OffsetFetchResponseGroup offsets) {
    Map<TopicPartition, Long> committed = new TreeMap<>(ORDER);
    for (var topic : offsets.topics()) {
      for (var one : topic.partitions()) {
        TopicPartition name = new TopicPartition(topic.name(), one.partitionIndex());
        if (one.committedOffset() >= 0 && exists(name)) {
          committed.put(name, one.committedOffset());
        }
      }
    }
    return new Offsets(new Lag(committed, Map.of()), Errors.forCode(offsets.errorCode()));
  }

  private static Offsets starts(DescribeShareGroupOffsetsResponseGroup offsets) {
    Lag lag = new Lag(new HashMap<>(), Map.of(), new HashMap<>());
    short error = offsets.errorCode();
    for (var topic : offsets.topics()) {
      for (var one : topic.partitions()) {
        TopicPartition name = new TopicPartition(topic.topicName(), one.partitionIndex());
        error = one.errorCode() == Errors.NONE.code() ? error : one.errorCode();
        lag.committed().put(name, one.startOffset());
        if (one.lag() >= 0) {
          lag.reported().put(name, one.lag());
        }
      }
    }
    return new Offsets(lag, Errors.forCode(error));
  }

  /** 0 if the topic does not exist. */
  int partitionCount(String topic) {
    return cache.find(topic).map(found -> found.partitionCount()).orElse(0);
  }

  boolean exists(TopicPartition name) {
    return name.partition() >= 0 && name.partition() < partitionCount(name.topic());
  }

  Pending<List<GroupMember>> members(ListedGroup group) {
    Pending<Described> described = describe(group);
    return () -> described.await().members();
  }

  Pending<Described> describe(ListedGroup group) {
    if (isEmpty(group)) {
      return () -> new Described(List.of(), () -> Subscription.NONE);
    }
    List<String> id = List.of(group.groupId());
    return switch (group.groupType()) {
      case "share" -> described(groups.describeShare(null, id), GroupMember::of, Subscription::of);
      case "consumer" ->
          described(groups.describeConsumer(null, id), GroupMember::of, Subscription::of);
      case "streams" -> {
        var request = new StreamsGroupDescribeRequestData().setGroupIds(id);
        yield described(groups.describeStreams(null, request), GroupMember::of, Subscription::of);
      }
      default -> described(groups.describeClassic(null, id), GroupMember::of, Subscription::of);
    };
  }

  private <G> Pending<Described> described(
      CompletableFuture<List<G>> response,
      Function<G, List<GroupMember>> members,
      Function<G, Subscription> subscription) {
    return then(
        response,
        all -> new Described(members.apply(all.get(0)), () -> subscription.apply(all.get(0))));
  }

  /**
   * The partitions that exist. A pattern matches only what its member may describe, so with an
   * authorizer it counts through the topics that it has been assigned.
   */
  List<TopicPartition> subscribed(Described group) {
    Subscription subscription = group.subscription().get();
    Set<String> topics = new HashSet<>(subscription.topics());
    group.members().forEach(one -> one.partitions().forEach(name -> topics.add(name.topic())));
    for (String regex : hasAuthorizer ? Set.<String>of() : subscription.patterns()) {
      Pattern pattern = Pattern.compile(regex);
      cache.all().stream()
          .filter(topic -> !topic.isInternal() && pattern.matches(topic.name()))
          .forEach(topic -> topics.add(topic.name()));
    }
    return topics.stream()
        .sorted()
        .flatMap(topic ->
            IntStream.range(0, partitionCount(topic))
                .mapToObj(index -> new TopicPartition(topic, index)))
        .toList();
  }

  private <R, T> Pending<T> then(CompletableFuture<R> response, Function<R, T> decode) {
    return () -> decode.apply(await(response));
  }

  private <T> T await(CompletableFuture<T> result) throws InterruptedException {
    try {
      return result.get(Math.max(0, waitNanos.getAsLong()), TimeUnit.NANOSECONDS);
    } catch (ExecutionException | TimeoutException e) {
      throw Errors.COORDINATOR_NOT_AVAILABLE.exception();
    }
  }
}
