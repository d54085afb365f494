package io.tidelog.coordinator.share;

import static org.apache.kafka.common.internals.Topic.SHARE_GROUP_STATE_TOPIC_NAME;

import io.tidelog.config.ConfigLookup;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.MetadataFeed;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ShareVersion;

/**
 * The broker's entry point to the stored state of share groups. The first call creates {@code
 * __share_group_state} if necessary, starts Kafka's share coordinator and loads its logs. In a
 * cluster it also starts when this broker first leads a partition of that topic. Thread-safe.
 */
public final class ShareCoordination implements ShareServices, TopicsListener, Closeable {
  private final CombinedNode node;
  private final Supplier<ShareSettings> settings;
  private final Surroundings around;
  private final LazyCoordinator<RunningShareState> host;

  /** Null until first needed, like the next field. */
  private volatile StateClient client;

  private volatile Effective effective;

  /**
   * The settings as of one image.
   *
   * @param byGroup only of groups that have configs, so that clients cannot grow it
   */
  private record Effective(
      MetadataImage image, ShareGroupSettings usual, Map<String, ShareGroupSettings> byGroup) {}

  private ShareCoordination(
      CombinedNode node, Supplier<ShareSettings> settings, Surroundings around) {
    this.node = node;
    this.settings = settings;
    this.around = around;
    this.host =
        new LazyCoordinator<>(
            node,
            "share coordinator",
            SHARE_GROUP_STATE_TOPIC_NAME,
            "tidelog-share-state",
            around.platform(),
            (state, executor) ->
                new RunningShareState(
                    state, node.cache(), settings.get().coordinator(), around, executor));
  }

  /** Creates the entry point, which loads nothing before its first use. */
  public static ShareCoordination over(
      CombinedNode node, Supplier<ShareSettings> settings, Surroundings around) {
    ShareCoordination shares = new ShareCoordination(node, settings, around);
    node.cache().addListener(shares);
    shares.host.followLeadership();
    return shares;
  }

  /** Starts the coordinator if necessary, and completes when it accepts requests. */
  public CompletableFuture<Void> ready() {
    return host.started().thenApply(state -> null);
  }

  /** Returns {@code __share_group_state}, and creates it if necessary. */
  public CompletableFuture<Topic> topic() {
    return host.topic();
  }

  /**
   * Passes another broker's request to this broker's coordinator.
   *
   * @param request of one of the five APIs for the state. It names a group and at least one
   *     partition of each of its topics.
   */
  public CompletableFuture<? extends ApiMessage> serve(ApiMessage request) {
    return host.started().thenCompose(state -> state.serve(request));
  }

  /** For the group coordinator. */
  public GroupSide groupSide() {
    return new GroupSide(node, this::client);
  }

  private StateClient client() {
    if (client == null) {
      synchronized (this) {
        if (client == null) {
          client = new StateClient(node, host, around);
        }
      }
    }
    return client;
  }

  @Override
  public CompletableFuture<Errors> dropTruncatedState(
      String group, Uuid topicId, Partition leader) {
    return new TruncatedState(client(), around, host.isInCluster(), group, topicId, leader).drop();
  }

  @Override
  public CompletableFuture<ReadShareGroupStateResponseData.PartitionResult> readState(
      String group, Uuid topicId, int partition, int leaderEpoch) {
    return client().read(group, topicId, partition, leaderEpoch);
  }

  @Override
  public CompletableFuture<Errors> writeState(
      String group, Uuid topicId, WriteShareGroupStateRequestData.PartitionData state) {
    return client().write(group, topicId, state);
  }

  @Override
  public CompletableFuture<DeadLetterTopic> deadLetterTopic(String name) {
    return new DeadLetterTopics(node, settings.get(), around.scheduler()).topic(name);
  }

  @Override
  public CompletableFuture<Void> appendDeadLetters(TopicPartition partition, MemoryRecords batch) {
    return new DeadLetterTopics(node, settings.get(), around.scheduler()).append(partition, batch);
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // An image shares the parts that have not changed.
  public ShareGroupSettings settingsOf(String group) {
    MetadataImage image = node.cache().image();
    Effective known = effective;
    if (known == null
        || known.image.configs() != image.configs()
        || known.image.features() != image.features()) {
      known = new Effective(image, settings.get().of(Map.of(), false), new ConcurrentHashMap<>());
      effective = known;
    }
    var own = image.configs().resourceData().get(ConfigLookup.group(group));
    return own == null
        ? known.usual
        : known.byGroup.computeIfAbsent(
            group,
            name ->
                settings.get().of(own.toMap(), level(image) >= ShareVersion.SV_2.featureLevel()));
  }

  @Override
  public int maxSessions() {
    return settings.get().groups().shareGroupMaxShareSessions();
  }

  @Override
  public boolean isEnabled() {
    return level(node.cache().image()) > 0;
  }

  private static short level(MetadataImage image) {
    return image.features().finalizedVersions().getOrDefault(ShareVersion.FEATURE_NAME, (short) 0);
  }

  /** A topic deletion starts the coordinator, because its logs may hold state of that topic. */
  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (host.isInCluster() && delta.topicsDelta() != null && hasStateTopic(image)) {
      markReplicas(
          hasStateTopic(delta.image())
              ? delta.topicsDelta().changedTopics().keySet()
              : image.topics().topicsById().keySet());
    }
    RunningShareState now = host.current();
    if (now != null) {
      now.feed().changed(delta, () -> image);
    } else if (host.leadsAny() && MetadataFeed.deletesTopics(delta)) {
      CompletableFuture<?> unused =
          host.started().thenAccept(state -> state.feed().changed(delta, node.cache()::image));
    }
  }

  private static boolean hasStateTopic(MetadataImage image) {
    return image.topics().getTopic(SHARE_GROUP_STATE_TOPIC_NAME) != null;
  }

  /** A follower does not know which partitions have share groups, and may have to check them. */
  private void markReplicas(Collection<Uuid> topicIds) {
    List<Partition> replicas =
        topicIds.stream()
            .sorted()
            .flatMap(id -> node.cache().find(id).stream())
            .filter(topic -> !topic.isInternal())
            .flatMap(topic -> topic.localPartitions().stream())
            .filter(replica -> replica.leaderEpoch() == 0)
            .toList();
    around
        .scheduler()
        .execute(() -> replicas.forEach(replica -> TruncatedState.mark(around.disk(), replica)));
  }

  @Override
  public void deleted(Topic topic) {
    host.deleted(topic);
  }

  /** Fails the pending calls and stops all threads. Call it before the node is closed. */
  @Override
  public void close() {
    host.close();
  }
}
