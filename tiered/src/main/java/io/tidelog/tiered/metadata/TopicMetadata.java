package io.tidelog.tiered.metadata;

import static io.tidelog.tiered.metadata.MetadataRecords.TOPIC;

import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Topic;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.tiered.metadata.MetadataPartition.Source;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.log.remote.storage.RemoteLogMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/**
 * Routes each operation to its partition of {@code __remote_log_metadata}, and creates the topic.
 */
final class TopicMetadata implements RemoteMetadata {
  private static final int COMMIT_TIMEOUT_MS = 5_000;

  private final CombinedNode node;
  private final ServerSettings settings;
  private final InstantSource clock;
  private final Attempts attempts;
  private final List<MetadataPartition> partitions = new ArrayList<>();

  /** There is one early attempt. If it fails, the first upload creates the topic. */
  private final AtomicBoolean createsEarly;

  /** Writers share it. Only for the metadata thread. */
  private CompletableFuture<Void> creation = CompletableFuture.completedFuture(null);

  TopicMetadata(CombinedNode node, Surroundings around) {
    this.node = node;
    this.settings = node.cache().settings();
    this.clock = around.clock();
    this.createsEarly =
        new AtomicBoolean(
            settings.isCluster()
                && settings.explicit().containsKey(TierSettings.METADATA_REPLICAS));
    this.attempts = new Attempts(around.platform());
    for (int i = 0; i < TierSettings.metadataPartitions(settings); i++) {
      int index = i;
      partitions.add(
          new MetadataPartition(i, attempts, () -> source(index), node.cache().limits()));
    }
  }

  private int indexOf(TopicIdPartition partition) {
    return MetadataRecords.partitionOf(partition, partitions.size());
  }

  private Optional<Source> source(int index) {
    Topic topic = node.cache().find(TOPIC).orElse(null);
    if (topic == null) {
      if (node.cache().image().topics().getTopic(TOPIC) != null) {
        throw new UnknownTopicOrPartitionException(TOPIC + " is not open yet.");
      }
      return Optional.empty();
    }
    Optional<String> mismatch = TierSettings.metadataMismatch(settings, topic.partitionCount());
    if (mismatch.isPresent()) {
      throw new IllegalStateException(mismatch.get());
    }
    return Optional.of(new Source(topic.id(), node.leaders().of(topic, index, Leaders.Lane.NODE)));
  }

  @Override
  public void forgetEmpty(Predicate<RemoteSegments> isDeleted) {
    attempts.execute(() -> partitions.forEach(partition -> partition.forgetEmpty(isDeleted)));
  }

  @Override
  public CompletableFuture<RemoteSegments> catchUp(TopicIdPartition partition) {
    MetadataPartition source = partitions.get(indexOf(partition));
    return source.catchUp().thenApply(done -> source.catalog().of(partition));
  }

  @Override
  public Optional<RemoteSegments> segments(TopicIdPartition partition) {
    MetadataPartition source = partitions.get(indexOf(partition));
    return source.isLoaded() ? Optional.of(source.catalog().of(partition)) : Optional.empty();
  }

  @Override
  public CompletableFuture<List<RemoteSegments>> catchUpAll() {
    return CompletableFuture.allOf(
            partitions.stream()
                .map(MetadataPartition::catchUp)
                .toArray(CompletableFuture<?>[]::new))
        .thenApply(
            done -> partitions.stream().flatMap(each -> each.catalog().all().stream()).toList());
  }

  @Override
  public CompletableFuture<Void> write(RemoteLogMetadata record) {
    int index = indexOf(record.topicIdPartition());
    byte[] value = MetadataRecords.encode(record);
    // A retry may append the record twice. That has no effect, in Kafka's reader too.
    return attempts
        .retrying(() -> append(index, value))
        .thenCompose(committed -> catchUp(record.topicIdPartition()))
        .thenAccept(segments -> requireApplied(record, segments));
  }

  private CompletableFuture<Void> append(int index, byte[] value) {
    Optional<Source> source = source(index);
    if (source.isPresent()) {
      SimpleRecord record = new SimpleRecord(clock.millis(), null, value);
      // It is flushed, because it may permit the deletion of the only local copy of a segment.
      return source
          .get()
          .leader()
          .appendState(MemoryRecords.withRecords(Compression.NONE, record), COMMIT_TIMEOUT_MS);
    }
    if (creation.isDone()) {
      creation = createTopic();
    }
    return creation.thenComposeAsync(
        created -> {
          if (node.cache().find(TOPIC).isEmpty()) {
            throw new UnknownTopicOrPartitionException(TOPIC + " is being created.");
          }
          return append(index, value);
        },
        attempts);
  }

  @Override
  public void createTopicIfPossible() {
    if (!createsEarly.get()) {
      return;
    }
    MetadataImage image = node.cache().image();
    long running =
        image.cluster().brokers().values().stream().filter(broker -> !broker.fenced()).count();
    if (running >= settings.integer(TierSettings.METADATA_REPLICAS)
        && createsEarly.getAndSet(false)
        && image.topics().getTopic(TOPIC) == null) {
      attempts.execute(() -> creation = createTopic());
    }
  }

  private CompletableFuture<Void> createTopic() {
    int brokers = Math.max(1, node.cache().image().cluster().brokers().size());
    int replicas = TierSettings.metadataReplicas(settings, brokers);
    NewTopic topic =
        NewTopic.named(TOPIC)
            .withPartitions(partitions.size())
            .withReplicationFactor(replicas)
            .withConfigs(
                Map.of(
                    "cleanup.policy", "delete",
                    "retention.ms", settings.text(TierSettings.METADATA_RETENTION_MS),
                    "retention.bytes", "-1",
                    "remote.storage.enable", "false",
                    "unclean.leader.election.enable", "false",
                    "flush.messages", "1",
                    "min.insync.replicas",
                        Integer.toString(TierSettings.metadataMinIsr(settings, replicas))));
    return node.control()
        .createTopics(List.of(topic), Controller.Mode.APPLY)
        .thenAccept(outcomes -> {
          if (outcomes.get(0).isRejected()
              && !(outcomes.get(0).error() instanceof TopicExistsException)) {
            throw outcomes.get(0).error();
          }
        });
  }

  private static void requireApplied(RemoteLogMetadata record, RemoteSegments segments) {
    if (record instanceof RemoteLogSegmentMetadataUpdate update) {
      RemoteLogSegmentState state =
          segments
              .find(update.remoteLogSegmentId().id())
              .map(RemoteSegment::state)
              .orElse(RemoteLogSegmentState.DELETE_SEGMENT_FINISHED);
      boolean isOvertaken =
          update.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED
              && state == RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
      if (state != update.state() && !isOvertaken) {
        throw new IllegalStateException(
            "Remote segment %s of %s cannot become %s, because it is %s."
                .formatted(
                    update.remoteLogSegmentId().id(),
                    segments.partition().topicPartition(),
                    update.state(),
                    state));
      }
    }
  }

  @Override
  public List<String> problems(boolean withGaps) {
    return Stream.concat(
            configProblem().stream(),
            partitions.stream().flatMap(each -> each.problem(withGaps).stream()))
        .toList();
  }

  /** Somebody else may have created or altered the topic. */
  private Optional<String> configProblem() {
    if (node.cache().find(TOPIC).isEmpty()) {
      return Optional.empty();
    }
    ConfigurationsImage configs = node.cache().image().configs();
    Map<String, String> own = configs.configMapForResource(ConfigLookup.topic(TOPIC));
    return !node.cache().configs().keepsAllRecords(configs, own)
        ? Optional.of(
            TOPIC
                + " may delete its records, and remote segments would then be unknown. Set its cleanup.policy=delete, retention.ms=-1 and retention.bytes=-1.")
        : Optional.empty();
  }

  @Override
  public void close() {
    attempts.close();
  }
}
