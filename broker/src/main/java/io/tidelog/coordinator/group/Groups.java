package io.tidelog.coordinator.group;

import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.MetadataFeed;
import io.tidelog.coordinator.TransactionAdmission;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.coordinator.share.ShareCoordination;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.replica.TopicsListener;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.AlterShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteGroupsResponseData.DeletableGroupResultCollection;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DeleteShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeGroupsResponseData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData.DescribeShareGroupOffsetsRequestGroup;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData.DescribeShareGroupOffsetsResponseGroup;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.HeartbeatResponseData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupRequestData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateRequestData;
import org.apache.kafka.common.message.StreamsGroupTopologyDescriptionUpdateResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.SyncGroupResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * The broker's entry point to the group coordinator. The first call creates {@code
 * __consumer_offsets} if necessary, starts the coordinator and loads its logs. Session timeouts and
 * offset expiry count from then on. In a cluster it serves the groups of the partitions that this
 * broker leads, and other groups get NOT_COORDINATOR.
 *
 * <p>Each method passes a request to Kafka's coordinator and returns its response, which carries
 * the errors. A future fails only with one of Kafka's API exceptions, such as
 * CoordinatorNotAvailableException if the coordinator could not start. Groups of a partition that
 * is still loading get COORDINATOR_LOAD_IN_PROGRESS.
 */
public final class Groups implements TopicsListener, Closeable {
  static final String OFFSETS_TOPIC =
      org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;

  private final MetadataCache topics;
  private final LazyCoordinator<RunningGroups> host;
  private final GroupSettings settings;
  private final ShareCoordination shares;
  private final ReusedOffsets reused;

  private Groups(
      CombinedNode node,
      GroupSettings settings,
      TransactionAdmission admission,
      Surroundings around) {
    this.topics = node.cache();
    this.settings = settings;
    this.shares = ShareCoordination.over(node, settings::shares, around);
    this.reused = new ReusedOffsets(node, around.clock().millis());
    this.host =
        new LazyCoordinator<>(
            node,
            "group coordinator",
            OFFSETS_TOPIC,
            "tidelog-groups",
            around.platform(),
            (offsets, executor) ->
                RunningGroups.start(
                    offsets,
                    node,
                    settings,
                    admission,
                    shares.groupSide(),
                    reused,
                    around,
                    executor));
  }

  /**
   * Creates the entry point; the coordinator starts on first use.
   *
   * @param transactions verifies transactional offset commits, and sends their markers here
   * @param surroundings the clock and scheduler for session timeouts and expiry
   */
  public static Groups over(
      CombinedNode node,
      GroupSettings settings,
      Transactions transactions,
      Surroundings surroundings) {
    Groups groups = new Groups(node, settings, transactions, surroundings);
    transactions.setOffsetMarkerWriter(groups::completeTransaction);
    node.cache().addListener(groups);
    groups.host.followLeadership();
    return groups;
  }

  /** Starts the coordinator if necessary, and completes when it accepts requests. */
  public CompletableFuture<Void> ready() {
    return host.started().thenApply(groups -> null);
  }

  /** Returns {@code __consumer_offsets}, and creates it if necessary. */
  public CompletableFuture<Topic> topic() {
    return host.topic();
  }

  public CompletableFuture<JoinGroupResponseData> join(
      AuthorizableRequestContext from, JoinGroupRequestData request) {
    return limited((groups, limits) ->
        limits.join(
            request,
            from.clientId(),
            ClientName.of(from),
            () -> groups.joinGroup(from, request, BufferSupplier.NO_CACHING)));
  }

  public CompletableFuture<SyncGroupResponseData> sync(
      AuthorizableRequestContext from, SyncGroupRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, ClientName.of(from));
      return groups
          .syncGroup(from, request, BufferSupplier.NO_CACHING)
          .whenComplete((response, failure) ->
              limits.classicMembers().seen(request.groupId(), request.memberId()));
    });
  }

  /** Runs on the caller's thread: it writes nothing, and is as quick in a group of any size. */
  public CompletableFuture<HeartbeatResponseData> heartbeat(
      AuthorizableRequestContext from, HeartbeatRequestData request) {
    return host.started()
        .thenCompose(groups -> {
          groups.limits().classicMembers().seen(request.groupId(), request.memberId());
          return groups.readOnCaller(request.groupId(), () -> groups.heartbeat(from, request));
        });
  }

  public CompletableFuture<LeaveGroupResponseData> leave(
      AuthorizableRequestContext from, LeaveGroupRequestData request) {
    return limited((groups, limits) ->
        groups
            .leaveGroup(from, request)
            .thenApply(response -> limits.classicMembers().left(request.groupId(), response)));
  }

  public CompletableFuture<ConsumerGroupHeartbeatResponseData> consumerHeartbeat(
      AuthorizableRequestContext from, ConsumerGroupHeartbeatRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, ClientName.of(from));
      return groups.consumerGroupHeartbeat(from, request);
    });
  }

  public CompletableFuture<List<ConsumerGroupDescribeResponseData.DescribedGroup>> describeConsumer(
      AuthorizableRequestContext from, List<String> groupIds) {
    return call(groups -> groups.consumerGroupDescribe(from, groupIds));
  }

  /** The heartbeat of a member of a streams group. */
  public CompletableFuture<StreamsHeartbeat> streamsHeartbeat(
      AuthorizableRequestContext from, StreamsGroupHeartbeatRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, from.requestVersion(), ClientName.of(from));
      return groups.streamsGroupHeartbeat(from, request).thenApply(StreamsHeartbeat::of);
    });
  }

  public CompletableFuture<StreamsGroupTopologyDescriptionUpdateResponseData> describeTopology(
      AuthorizableRequestContext from, StreamsGroupTopologyDescriptionUpdateRequestData request) {
    if (host.isInCluster()
        && !host.hasTopic()
        && !settings.config().isStreamsGroupTopologyDescriptionPluginConfigured()) {
      // The coordinator would return this error, but cannot start without its topic.
      return CompletableFuture.failedFuture(
          Errors.UNSUPPORTED_VERSION.exception(
              "group.streams.topology.description.plugin.class is not set."));
    }
    return call(groups -> groups.streamsGroupTopologyDescriptionUpdate(from, request));
  }

  public CompletableFuture<List<StreamsGroupDescribeResponseData.DescribedGroup>> describeStreams(
      AuthorizableRequestContext from, StreamsGroupDescribeRequestData request) {
    return call(groups ->
        groups.streamsGroupDescribe(
            from, request.groupIds(), request.includeTopologyDescription()));
  }

  public ReusedOffsets reusedOffsets() {
    return reused;
  }

  /** The stored state, the settings and the dead letters of share groups. */
  public ShareCoordination shareServices() {
    return shares;
  }

  public CompletableFuture<ShareGroupHeartbeatResponseData> shareHeartbeat(
      AuthorizableRequestContext from, ShareGroupHeartbeatRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, ClientName.of(from));
      return groups.shareGroupHeartbeat(from, request);
    });
  }

  public CompletableFuture<List<ShareGroupDescribeResponseData.DescribedGroup>> describeShare(
      AuthorizableRequestContext from, List<String> groupIds) {
    return call(groups -> groups.shareGroupDescribe(from, groupIds));
  }

  /** The start offsets and the lag of a share group, for all topics if the request has null. */
  public CompletableFuture<DescribeShareGroupOffsetsResponseGroup> describeShareOffsets(
      AuthorizableRequestContext from, DescribeShareGroupOffsetsRequestGroup request) {
    return call(groups ->
        request.topics() == null
            ? groups.describeShareGroupAllOffsets(from, request)
            : groups.describeShareGroupOffsets(from, request));
  }

  /** Sets the start offsets of an empty share group, and creates the group if necessary. */
  public CompletableFuture<AlterShareGroupOffsetsResponseData> alterShareOffsets(
      AuthorizableRequestContext from, AlterShareGroupOffsetsRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, ClientName.of(from));
      return groups.alterShareGroupOffsets(from, request.groupId(), request);
    });
  }

  public CompletableFuture<DeleteShareGroupOffsetsResponseData> deleteShareOffsets(
      AuthorizableRequestContext from, DeleteShareGroupOffsetsRequestData request) {
    return call(groups -> groups.deleteShareGroupOffsets(from, request));
  }

  public CompletableFuture<List<DescribeGroupsResponseData.DescribedGroup>> describeClassic(
      AuthorizableRequestContext from, List<String> groupIds) {
    return call(groups -> groups.describeGroups(from, groupIds));
  }

  public CompletableFuture<ListGroupsResponseData> list(
      AuthorizableRequestContext from, ListGroupsRequestData request) {
    if (!host.hasTopic() || (host.isInCluster() && !host.leadsAny())) {
      return CompletableFuture.completedFuture(new ListGroupsResponseData());
    }
    return call(groups -> groups.listGroups(from, request));
  }

  public CompletableFuture<DeletableGroupResultCollection> delete(
      AuthorizableRequestContext from, List<String> groupIds) {
    return call(groups -> groups.deleteGroups(from, groupIds, BufferSupplier.NO_CACHING));
  }

  /**
   * Commits offsets; each topic of the request carries both its name and its id, and a partition.
   *
   * @param queued runs when no later request can overtake the commit, unless it is rejected first
   */
  public CompletableFuture<OffsetCommitResponseData> commitOffsets(
      Request from, OffsetCommitRequestData request, Runnable queued) {
    return host.started()
        .thenCompose(groups -> {
          groups.limits().check(request, ClientName.of(from));
          return groups.commit(from, request, queued);
        });
  }

  /**
   * Commits offsets as part of a transaction. Each topic of the request carries both its name and
   * its id.
   */
  public CompletableFuture<TxnOffsetCommitResponseData> commitTransactionalOffsets(
      AuthorizableRequestContext from, TxnOffsetCommitRequestData request) {
    return limited((groups, limits) -> {
      limits.check(request, ClientName.of(from));
      return groups.commitTransactionalOffsets(from, request, BufferSupplier.NO_CACHING);
    });
  }

  /** The partition of {@code __consumer_offsets} that holds a group's offsets. */
  public CompletableFuture<TopicPartition> offsetsOf(String groupId) {
    return topic()
        .thenApply(offsets ->
            new TopicPartition(
                OFFSETS_TOPIC, LazyCoordinator.partitionFor(groupId, offsets.partitionCount())));
  }

  /**
   * Writes a transaction marker to {@code __consumer_offsets}, and completes when it is committed.
   * Fails with NotLeaderOrFollowerException if the partition is not loaded.
   */
  private CompletableFuture<Void> completeTransaction(
      TopicPartition partition, EndTransactionMarker marker) {
    short version =
        marker.protocol() == TransactionProtocol.V2
            ? TransactionVersion.TV_2.featureLevel()
            : TransactionVersion.TV_0.featureLevel();
    return call(groups ->
            groups.completeTransaction(
                partition,
                marker.producerId(),
                marker.epoch(),
                marker.coordinatorEpoch(),
                marker.outcome() == Outcome.COMMIT
                    ? TransactionResult.COMMIT
                    : TransactionResult.ABORT,
                version))
        .exceptionally(Groups::notCompleted);
  }

  private static Void notCompleted(Throwable failure) {
    Throwable cause = TransactionErrors.cause(failure);
    Errors error =
        switch (Errors.forException(cause)) {
          case COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS, NOT_COORDINATOR ->
              Errors.NOT_LEADER_OR_FOLLOWER;
          default -> Errors.forException(cause);
        };
    throw error.exception(cause.getMessage());
  }

  /** Committed offsets of one group, of all topics if the request names none. */
  public CompletableFuture<OffsetFetchResponseGroup> fetchOffsets(
      AuthorizableRequestContext from, OffsetFetchRequestGroup request, Stability stability) {
    return call(
        groups -> groups.fetchOffsets(from, request, stability == Stability.STABLE_OR_ERROR));
  }

  public CompletableFuture<OffsetDeleteResponseData> deleteOffsets(
      AuthorizableRequestContext from, OffsetDeleteRequestData request) {
    return call(groups -> groups.deleteOffsets(from, request, BufferSupplier.NO_CACHING));
  }

  /**
   * Makes a call about a group that writes nothing. If the group's partition is idle, the work is
   * done on this thread, which saves two hand-offs. An event loop may use it only for quick calls.
   */
  public <T> T readOnCaller(String groupId, Supplier<T> call) {
    RunningGroups running = host.current();
    return running == null ? call.get() : running.readOnCaller(groupId, call);
  }

  /** When a group that is loaded here last committed, also before a restart. */
  public Optional<Long> lastCommitMs(String groupId) {
    return Optional.ofNullable(host.current())
        .flatMap(groups -> groups.limits().lastCommitMs(groupId));
  }

  /** What an offset fetch returns while a transactional commit is pending. */
  public enum Stability {
    /** The last committed offset. */
    LAST_COMMITTED,
    /** UNSTABLE_OFFSET_COMMIT, so that the client retries. */
    STABLE_OR_ERROR
  }

  private <T> CompletableFuture<T> call(
      Function<GroupCoordinator, CompletableFuture<T>> operation) {
    return host.started().thenCompose(groups -> operation.apply(groups.coordinator()));
  }

  private <T> CompletableFuture<T> limited(
      BiFunction<GroupCoordinator, GroupLimits, CompletableFuture<T>> operation) {
    return host.started()
        .thenCompose(groups -> operation.apply(groups.coordinator(), groups.limits()));
  }

  /** A topic deletion starts the coordinator, because its logs may hold offsets of that topic. */
  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    RunningGroups now = host.current();
    if (now != null) {
      now.metadataChanged(delta, () -> image);
    } else if (MetadataFeed.deletesTopics(delta) && host.leadsAny()) {
      CompletableFuture<?> unused =
          host.started().thenAccept(groups -> groups.metadataChanged(delta, topics::image));
    }
  }

  @Override
  public void deleted(Topic topic) {
    host.deleted(topic);
  }

  /** Fails the pending calls and stops all threads. Call it before the node is closed. */
  @Override
  public void close() {
    host.close();
    shares.close();
  }
}
