package io.tidelog.cluster.broker;

import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.log.PartitionLog;
import io.tidelog.store.LogStore;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AssignReplicasToDirsRequest;
import org.apache.kafka.common.requests.AssignReplicasToDirsResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicDelta;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the controller which data directory holds each local replica. The controller treats a
 * replica as offline while its directory is not one that the broker registered: it leads nothing
 * and leaves the ISR. So a replica whose log a disk failure has closed is assigned to the LOST
 * directory.
 */
final class DirectoryAssignments {
  private static final Logger LOG = LoggerFactory.getLogger(DirectoryAssignments.class);
  private static final long ATTEMPT_MS = 10_000;
  private static final long RETRY_MS = 1000;
  private static final long FAILURE_SCAN_MS = 1000;

  private final NodeContext context;
  private final ControllerChannel channel;
  private final MetadataFeed feed;
  private final LongSupplier brokerEpoch;
  private final LogStore store;

  /** The partitions to compare with the metadata. Guarded by this, like the flag. */
  private final Set<TopicPartition> unchecked = new LinkedHashSet<>();

  private boolean isSending;

  /** Completes when the controller has the assignments that startup found. */
  private final CompletableFuture<Void> started = new CompletableFuture<>();

  private final Set<TopicPartition> withdrawn = ConcurrentHashMap.newKeySet();
  private final Set<TopicPartition> reportedEmpty = ConcurrentHashMap.newKeySet();

  /** Only the timer uses it. */
  private Set<TopicPartition> failed = Set.of();

  DirectoryAssignments(
      NodeContext context,
      ControllerChannel channel,
      MetadataFeed feed,
      LongSupplier brokerEpoch,
      LogStore store) {
    this.context = context;
    this.channel = channel;
    this.feed = feed;
    this.brokerEpoch = brokerEpoch;
    this.store = store;
  }

  /** Checks all replicas, and starts to watch for failed logs. */
  synchronized void start() {
    store.partitions().forEach(log -> unchecked.add(log.topicPartition()));
    isSending = true;
    context.after(0, this::send);
    context.after(0, this::scanForFailures);
  }

  /**
   * The controller elects a broker when it unfences it, but only for replicas that are online then.
   */
  CompletableFuture<Void> started() {
    return started;
  }

  private void scanForFailures() {
    Set<TopicPartition> before = failed;
    failed =
        store.partitions().stream()
            .filter(PartitionLog::isClosed)
            .map(PartitionLog::topicPartition)
            .collect(Collectors.toSet());
    if (!failed.equals(before)) {
      check(before, 0);
      check(failed, 0);
    }
    context.after(FAILURE_SCAN_MS, this::scanForFailures);
  }

  void setOffline(TopicPartition partition, boolean isOffline) {
    if (isOffline) {
      withdrawn.add(partition);
    } else {
      withdrawn.remove(partition);
    }
    check(List.of(partition), 0);
  }

  /** Checks the partitions of a change, after it was applied. */
  void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.topicsDelta() == null) {
      return;
    }
    List<TopicPartition> changed = new ArrayList<>();
    for (TopicDelta topic : delta.topicsDelta().changedTopics().values()) {
      topic
          .partitionChanges()
          .keySet()
          .forEach(index -> changed.add(new TopicPartition(topic.name(), index)));
    }
    changed.removeIf(partition -> misplaced(image, partition).isEmpty());
    feed.when(applied -> applied.offset() >= image.offset()).thenRun(() -> check(changed, 0));
  }

  synchronized void check(Collection<TopicPartition> partitions, long delayMs) {
    unchecked.addAll(partitions);
    if (!isSending && !unchecked.isEmpty()) {
      isSending = true;
      context.after(delayMs, this::send);
    }
  }

  /** The directory of a local replica, if the metadata has another one. */
  private Optional<Uuid> misplaced(MetadataImage image, TopicPartition partition) {
    TopicImage topic = image.topics().getTopic(partition.topic());
    PartitionRegistration state =
        topic == null ? null : topic.partitions().get(partition.partition());
    if (state == null
        || !Replicas.contains(state.replicas, context.nodeId())
        || !image.features().metadataVersionOrThrow().isDirectoryAssignmentSupported()) {
      return Optional.empty();
    }
    return store
        .find(partition)
        .filter(log -> !mustStayOffline(image, state, log))
        .map(this::directoryOf)
        .filter(actual -> !actual.equals(state.directory(context.nodeId())));
  }

  /**
   * A replica that was lost with its directory restarts empty. The controller would elect it if it
   * was the last leader, and the others would then truncate their copies. So it keeps its old
   * assignment until the partition has a leader.
   */
  private boolean mustStayOffline(
      MetadataImage image, PartitionRegistration state, PartitionLog log) {
    IntPredicate hasDirectory =
        id -> {
          BrokerRegistration broker = image.cluster().broker(id);
          return broker != null && broker.hasOnlineDir(state.directory(id));
        };
    boolean mustWait =
        state.leader == LeaderConstants.NO_LEADER
            && log.view().end() == 0
            && !hasDirectory.test(context.nodeId())
            && Arrays.stream(state.replicas).anyMatch(hasDirectory);
    if (mustWait && reportedEmpty.add(log.topicPartition())) {
      LOG.warn(
          "{} is empty because its directory was lost, and stays offline until another replica leads. If none is elected, restore the directory or run an unclean leader election.",
          log.topicPartition());
    }
    return mustWait;
  }

  private Uuid directoryOf(PartitionLog log) {
    return log.isClosed() || withdrawn.contains(log.topicPartition())
        ? DirectoryId.LOST
        : context.identity().directoryIds().get(log.directory().getParent());
  }

  private synchronized List<TopicPartition> nextBatch() {
    List<TopicPartition> batch =
        unchecked.stream().limit(AssignReplicasToDirsRequest.MAX_ASSIGNMENTS_PER_REQUEST).toList();
    batch.forEach(unchecked::remove);
    return batch;
  }

  private void send() {
    List<TopicPartition> batch = nextBatch();
    MetadataImage image = feed.current();
    Map<Uuid, Map<Uuid, AssignReplicasToDirsRequestData.TopicData>> byDirectory = new HashMap<>();
    for (TopicPartition partition : batch) {
      misplaced(image, partition)
          .ifPresent(
              directory ->
                  byDirectory
                      .computeIfAbsent(directory, id -> new HashMap<>())
                      .computeIfAbsent(
                          image.topics().getTopic(partition.topic()).id(),
                          id -> new AssignReplicasToDirsRequestData.TopicData().setTopicId(id))
                      .partitions()
                      .add(
                          new AssignReplicasToDirsRequestData.PartitionData()
                              .setPartitionIndex(partition.partition())));
    }
    if (byDirectory.isEmpty()) {
      finished(List.of());
      return;
    }
    AssignReplicasToDirsRequestData request =
        new AssignReplicasToDirsRequestData()
            .setBrokerId(context.nodeId())
            .setBrokerEpoch(brokerEpoch.getAsLong());
    byDirectory.forEach(
        (directory, topics) ->
            request
                .directories()
                .add(
                    new AssignReplicasToDirsRequestData.DirectoryData()
                        .setId(directory)
                        .setTopics(new ArrayList<>(topics.values()))));
    channel
        .send(new AssignReplicasToDirsRequest.Builder(request), ATTEMPT_MS)
        .whenComplete(
            (response, failure) -> {
              boolean isDone =
                  failure == null
                      && ((AssignReplicasToDirsResponse) response).data().errorCode()
                          == Errors.NONE.code();
              if (!isDone) {
                LOG.debug("AssignReplicasToDirs failed and is repeated", failure);
              }
              finished(isDone ? List.of() : batch);
            });
  }

  private synchronized void finished(List<TopicPartition> unsent) {
    isSending = false;
    check(unsent, unsent.isEmpty() ? 0 : RETRY_MS);
    if (!isSending) {
      started.complete(null);
    }
  }
}
