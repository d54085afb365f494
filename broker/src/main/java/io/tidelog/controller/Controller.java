package io.tidelog.controller;

import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.CordonedDirectories;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFullException;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.checkpoint.DirectoryNames;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicIdException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Turns requests into metadata records. The records of one call are atomic. The items of a call
 * succeed or fail individually, and their outcomes keep the order of the request.
 *
 * <p>A future completes when the change is durable and published, so a new topic is usable at that
 * moment. It fails with one of Kafka's API exceptions. It completes on the controller's thread:
 * dependent actions must be quick or run elsewhere.
 */
public final class Controller implements ControlPlane {

  /** Whether to apply a request or only to validate it. */
  public enum Mode {
    APPLY,
    VALIDATE_ONLY;

    public static Mode of(boolean validateOnly) {
      return validateOnly ? VALIDATE_ONLY : APPLY;
    }
  }

  private final MetadataLog log;
  private final short kraftVersion;
  private final int nodeId;
  private final int defaultPartitions;
  private final ControllerEventQueue queue;
  private final TopicCreation topicCreation;
  private final CreatePartitions createPartitions;
  private final ConfigAlteration configAlteration;
  private final ProducerIds producerIds;
  private final RandomGenerator random;
  private final Limit partitionLimit;
  private volatile Policies policies = Policies.NONE;

  /**
   * Creates a controller; call {@link #activate} before any change.
   *
   * @param image the result of replaying the log
   * @param random generates topic and ACL ids; no other thread may use it
   */
  public Controller(
      MetadataLog log,
      MetadataImage image,
      NodeIdentity node,
      ServerSettings settings,
      RandomGenerator random,
      ChangePublisher publisher,
      Limits limits,
      Platform platform,
      Disk disk) {
    this.partitionLimit = limits.partitions();
    this.log = log;
    this.kraftVersion = log.replay().quorum().kraftVersion();
    this.nodeId = node.nodeId();
    this.defaultPartitions = settings.partitions();
    this.queue = new ControllerEventQueue(log, image, publisher, limits, platform);
    ConfigLookup configs = new ConfigLookup(settings.explicit(), nodeId);
    Placement placement = new Placement(node, new CordonedDirectories(configs), defaultPartitions);
    this.topicCreation =
        new TopicCreation(
            placement, configs, random, new DirectoryNames(disk, node.directoryIds().keySet()));
    this.createPartitions = new CreatePartitions(placement);
    this.configAlteration = new ConfigAlteration(configs);
    this.producerIds = ProducerIds.reservedIn(queue, nodeId);
    this.random = random;
  }

  /**
   * Writes the records that startup needs and waits for them: the feature levels of a new log,
   * leader elections, and the directories of partitions that were moved.
   *
   * @param directoryOf the directory id of a local partition
   * @throws DiskFullException if the disk is full; the call may be repeated
   */
  public void activate(boolean cleanShutdown, Function<TopicPartition, Optional<Uuid>> directoryOf)
      throws IOException {
    List<ApiMessageAndVersion> initial = log.initialRecords(queue.latestImage());
    write(image -> initial);
    write(image -> MetadataRecords.leaderElections(image, nodeId, cleanShutdown));
    write(image -> staleAssignments(image, directoryOf));
  }

  /** One batch for each topic, because all partitions may not fit into one. */
  @Override
  public CompletableFuture<Void> raiseLeaderEpochs(int by) {
    return CompletableFuture.allOf(
        queue.latestImage().topics().topicsById().keySet().stream()
            .map(id ->
                queue.submitUnlimited(image ->
                    ControllerResult.of(
                        MetadataRecords.raisedEpochs(image, id, image.topics()::getPartition, by))))
            .toArray(CompletableFuture<?>[]::new));
  }

  /** Records the topics and configs of logs that already exist, and waits for that. */
  public void adoptTopics(List<AdoptedLog> logs) throws IOException {
    write(image -> topicCreation.adopt(image, logs));
  }

  private void write(Function<MetadataImage, List<ApiMessageAndVersion>> records)
      throws IOException {
    try {
      queue.submitUnlimited(image -> ControllerResult.of(records.apply(image))).join();
    } catch (CompletionException e) {
      Throwable error = e.getCause();
      throw error.getCause() instanceof DiskFullException full
          ? full
          : new IOException(error.getMessage(), error);
    }
  }

  /** Corrects only real directory ids: a reserved id such as UNASSIGNED fits any directory. */
  private List<ApiMessageAndVersion> staleAssignments(
      MetadataImage image, Function<TopicPartition, Optional<Uuid>> directoryOf) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (TopicImage topic : image.topics().topicsById().values()) {
      topic
          .partitions()
          .forEach((index, partition) -> {
            if (!Arrays.stream(partition.directories).allMatch(DirectoryId::reserved)) {
              records.addAll(
                  assignment(image, new TopicPartition(topic.name(), index), directoryOf));
            }
          });
    }
    return records;
  }

  /**
   * Records the data directory of a local partition.
   *
   * @param directoryOf called on the controller's thread, so that the last of several moves wins
   */
  @Override
  public CompletableFuture<Void> assignDirectory(
      TopicPartition partition, Function<TopicPartition, Optional<Uuid>> directoryOf) {
    return queue.submit(image -> ControllerResult.of(assignment(image, partition, directoryOf)));
  }

  private List<ApiMessageAndVersion> assignment(
      MetadataImage image,
      TopicPartition partition,
      Function<TopicPartition, Optional<Uuid>> directoryOf) {
    TopicImage topic = image.topics().getTopic(partition.topic());
    return topic == null
        ? List.of()
        : directoryOf
            .apply(partition)
            .flatMap(directory ->
                MetadataRecords.directoryAssignment(
                    image, nodeId, topic.id(), partition.partition(), directory))
            .stream()
            .toList();
  }

  /**
   * Whether a change submitted now would wait for more than a few partitions to be created or
   * deleted.
   */
  @Override
  public boolean isBusy() {
    return queue.isBusy();
  }

  @Override
  public CompletableFuture<List<Outcome<CreatedTopic>>> createTopics(
      List<NewTopic> topics, Mode mode) {
    return createTopics(topics, mode, (topic, partitions) -> {});
  }

  /**
   * @param quota receives the name and partition count of each valid topic, and may reject it with
   *     an API exception
   */
  public CompletableFuture<List<Outcome<CreatedTopic>>> createTopics(
      List<NewTopic> topics, Mode mode, ObjIntConsumer<String> quota) {
    long partitions = 0;
    for (NewTopic topic : topics) {
      partitions +=
          Math.max(
              topic.assignments().size(),
              topic.partitions() > 0 ? topic.partitions() : defaultPartitions);
    }
    return submit(
        mode,
        partitions,
        image -> topicCreation.decide(image, topics, policies, withinLimit(quota)));
  }

  public CompletableFuture<List<Outcome<Void>>> createPartitions(
      List<MorePartitions> requests, Mode mode) {
    return createPartitions(requests, mode, (topic, partitions) -> {});
  }

  /**
   * Like {@link #createTopics(List, Mode, ObjIntConsumer)}; the quota gets the added partitions.
   */
  public CompletableFuture<List<Outcome<Void>>> createPartitions(
      List<MorePartitions> requests, Mode mode, ObjIntConsumer<String> quota) {
    long partitions = 0;
    for (MorePartitions request : requests) {
      TopicImage topic = queue.latestImage().topics().getTopic(request.topic());
      partitions += Math.max(0, (long) request.partitions() - partitionCount(topic));
    }
    return submit(
        mode, partitions, image -> createPartitions.decide(image, requests, withinLimit(quota)));
  }

  /**
   * Checks the topics of one request against the partition limit, and then against the quota.
   * Internal topics always pass, so that groups and transactions work on a full broker.
   */
  private ObjIntConsumer<String> withinLimit(ObjIntConsumer<String> quota) {
    AtomicLong accepted = new AtomicLong();
    return (topic, partitions) -> {
      if (!Topic.isInternal(topic) && !partitionLimit.hasRoomFor(accepted.get() + partitions)) {
        throw new PolicyViolationException(
            partitionLimit.reject(partitions + " new partition(s) of topic " + topic));
      }
      quota.accept(topic, partitions);
      accepted.addAndGet(partitions);
    };
  }

  public CompletableFuture<List<Outcome<Void>>> deleteTopics(List<Uuid> ids) {
    return deleteTopics(ids, (topic, partitions) -> {});
  }

  /** The quota may reject a topic, as in {@link #createTopics(List, Mode, ObjIntConsumer)}. */
  public CompletableFuture<List<Outcome<Void>>> deleteTopics(
      List<Uuid> ids, ObjIntConsumer<String> quota) {
    long partitions =
        ids.stream()
            .mapToLong(id -> partitionCount(queue.latestImage().topics().getTopic(id)))
            .sum();
    return queue.submit(partitions, image -> deletions(image, ids, quota));
  }

  private static int partitionCount(TopicImage topic) {
    return topic == null ? 0 : topic.partitions().size();
  }

  private static ControllerResult<List<Outcome<Void>>> deletions(
      MetadataImage image, List<Uuid> ids, ObjIntConsumer<String> quota) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    List<Outcome<Void>> outcomes = new ArrayList<>();
    Set<Uuid> deleted = new HashSet<>();
    for (Uuid id : ids) {
      if (image.topics().getTopic(id) == null || !deleted.add(id)) {
        outcomes.add(
            Outcome.rejected(new UnknownTopicIdException("There is no topic with id " + id + ".")));
      } else {
        TopicImage topic = image.topics().getTopic(id);
        outcomes.add(
            Outcome.from(() -> {
              quota.accept(topic.name(), partitionCount(topic));
              records.add(MetadataRecords.removeTopic(id));
              return null;
            }));
      }
    }
    return new ControllerResult<>(records, outcomes);
  }

  public CompletableFuture<Map<ConfigResource, Outcome<Void>>> alterConfigs(
      Map<ConfigResource, ConfigEdit> edits, Mode mode) {
    return submit(mode, 0, image -> configAlteration.decide(image, edits, policies));
  }

  /** Passes the dynamic configs that this broker would have to a check that may reject them. */
  @Override
  public void checkBrokerConfigsWith(Consumer<Map<String, String>> check) {
    configAlteration.checkBrokerConfigsWith(check);
  }

  /** Applies the policies to all later changes. */
  public void enforce(Policies policies) {
    this.policies = policies;
  }

  /** Changes all feature levels or none; fails with InvalidUpdateVersionException. */
  public CompletableFuture<Void> updateFeatures(FeatureUpdate update, Mode mode) {
    return submit(mode, 0, image -> update.decide(image.features(), log.replay().quorum()));
  }

  /** The level of kraft.version, which a single node never changes. */
  public short kraftVersion() {
    return kraftVersion;
  }

  /** Changes client quotas. The caller has run {@link QuotaEdit#check} on each edit. */
  public CompletableFuture<Void> alterQuotas(List<QuotaEdit> edits, Mode mode) {
    return submit(
        mode,
        0,
        image ->
            ControllerResult.of(
                edits.stream()
                    .flatMap(edit -> edit.records(image.clientQuotas()).stream())
                    .toList()));
  }

  /** Sets and deletes SCRAM credentials; returns an outcome for each user. */
  public CompletableFuture<Map<String, Outcome<ApiMessage>>> alterCredentials(
      AlterUserScramCredentialsRequestData request) {
    return queue.submit(image -> CredentialAlteration.decide(image, request));
  }

  /** Creates ACLs; returns a result for each. */
  public CompletableFuture<List<AclCreateResult>> createAcls(List<AclBinding> acls) {
    return queue.submit(image -> AclChanges.create(image, acls, random));
  }

  /** Deletes the ACLs that match; returns a result for each filter. */
  public CompletableFuture<List<AclDeleteResult>> deleteAcls(List<AclBindingFilter> filters) {
    return queue.submit(image -> AclChanges.delete(image, filters));
  }

  /** For the handlers that change configs, to say whose they are. */
  public MetadataShares shares() {
    return queue.shares();
  }

  /** The operations on delegation tokens. */
  public DelegationTokens delegationTokens(ServerSettings settings, InstantSource clock) {
    return new DelegationTokens(queue, settings, clock);
  }

  @Override
  public ProducerIds producerIds() {
    return producerIds;
  }

  /** Makes a new metadata log begin with this producer id. Call it before any id is allocated. */
  public CompletableFuture<Void> beginProducerIdsAt(long first) {
    return queue.submit(
        image -> new ControllerResult<>(List.of(MetadataRecords.producerIds(nodeId, first)), null));
  }

  private <T> CompletableFuture<T> submit(
      Mode mode, long partitions, Function<MetadataImage, ControllerResult<T>> change) {
    return switch (mode) {
      case APPLY -> queue.submit(partitions, change);
      case VALIDATE_ONLY ->
          queue.submit(image -> new ControllerResult<>(List.of(), change.apply(image).response()));
    };
  }

  /** Completes the queued changes and rejects new ones. */
  @Override
  public void close() {
    queue.close();
  }
}
