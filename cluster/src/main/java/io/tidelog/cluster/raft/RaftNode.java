package io.tidelog.cluster.raft;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.Threads;
import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ClusterSettings;
import io.tidelog.metrics.QuorumMetrics;
import io.tidelog.storage.checkpoint.PartitionFolder;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.image.publisher.SnapshotEmitter;
import org.apache.kafka.image.publisher.SnapshotGenerator;
import org.apache.kafka.metadata.MetadataRecordSerde;
import org.apache.kafka.raft.Endpoints;
import org.apache.kafka.raft.FileQuorumStateStore;
import org.apache.kafka.raft.KafkaRaftClient;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.MetadataLogConfig;
import org.apache.kafka.raft.QuorumConfig;
import org.apache.kafka.raft.RaftMessage;
import org.apache.kafka.raft.RaftRequest;
import org.apache.kafka.raft.internals.KafkaRaftLog;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.Feature;
import org.apache.kafka.server.util.KafkaScheduler;

/**
 * This node's copy of the metadata log, as a voter or an observer of the quorum, and the loader
 * that turns it into images. The broker and the controller of a node share it.
 */
public final class RaftNode implements MetadataSource, Closeable {
  private static final TopicPartition PARTITION = Topic.CLUSTER_METADATA_TOPIC_PARTITION;

  /** Long enough for a leader to notify the voters that it resigns. */
  private static final int RESIGN_MS = 100;

  /** Long enough to vote for the successor. The last voter would wait in vain. */
  private static final int SUCCESSION_MS = 1000;

  private final NodeContext context;
  private final Path logDirectory;
  private final VoteGuard votes;
  private final QuorumConfig quorumConfig;
  private final ListenerName listener;
  private final KafkaRaftLog log;
  private final RaftChannel channel;
  private final KafkaRaftClient<ApiMessageAndVersion> client;
  private final MetadataLoader loader;
  private final QuorumMetrics metrics;
  private final Thread thread;
  private final PollStall stall;
  private final Parts parts = new Parts();
  private final AtomicReference<String> snapshotsDisabled = new AtomicReference<>();
  private volatile MetadataImage image = MetadataImage.EMPTY;
  private volatile boolean isStopped;
  private final Staleness staleness;
  private volatile long committedEnd;

  /** Written after the high watermark, so that a follower's never counts as a leader's. */
  private volatile boolean isLeader;

  private volatile boolean isBlocked;

  /**
   * Recovers the log and starts the Raft client.
   *
   * @param directory the locked directory that holds {@code __cluster_metadata-0}
   * @throws BrokerStartException if the log or the quorum state cannot be read
   */
  public RaftNode(NodeContext context, Path directory, VoteGuard votes) throws IOException {
    this.context = context;
    this.votes = votes;
    this.stall = new PollStall(context.time()::hiResClockMs);
    this.metrics = new QuorumMetrics(context.metrics());
    this.logDirectory = directory.toAbsolutePath().resolve(PARTITION.toString());
    this.listener = new ListenerName(context.cluster().toControllers().listener());
    try {
      quorumConfig = new QuorumConfig(config(QuorumConfig.CONFIG_DEF));
      log = openLog();
      channel =
          new RaftChannel(
              context, quorumConfig.requestTimeoutMs(), votes, log, this::leaderAndEpoch);
      client = openClient(context.identity().directoryIds().get(directory));
      loader = openLoader();
    } catch (IOException | RuntimeException e) {
      Utils.closeQuietly(parts, "the metadata log");
      throw BrokerStartException.of(
          StartupError.UNREADABLE_METADATA_LOG,
          "%s cannot be opened: %s. If other voters have the log, move this directory away, and the node fetches it again."
              .formatted(logDirectory, e.getMessage() == null ? e : e.getMessage()));
    }
    client.register(new FlushBeforeRemoval(loader));
    staleness = new Staleness(context.time().hiResClockMs());
    thread = new Thread(this::run, context.threadPrefix() + "raft");
    thread.start();
    if (context.cluster().isBroker()) {
      watchThread();
    }
  }

  private void watchThread() {
    isBlocked = stall.sampleMs(thread) >= Staleness.LATE_MS;
    staleness.sample(
        context.time().hiResClockMs(),
        new Staleness.Sample(
            isBlocked,
            isLeader,
            committedEnd,
            loader.lastAppliedOffset() + 1,
            channel.lastFetch()));
    if (!isStopped) {
      context.atTickAfter(NodeContext.TICK_MS, this::watchThread);
    }
  }

  /** A leader resigns soon after it has lost its majority, unless its thread is blocked. */
  @Override
  public boolean heardFromQuorumWithin(long ms) {
    return leaderAndEpoch().isLeader(context.nodeId()) ? !isBlocked : channel.sinceFetchMs() <= ms;
  }

  @Override
  public boolean isStalled() {
    return staleness.isStale(context.time().hiResClockMs());
  }

  /** The settings of one of Kafka's definitions, with Tidelog's defaults where it has any. */
  private AbstractConfig config(ConfigDef definition) {
    Map<String, String> values = new HashMap<>();
    for (String name : definition.names()) {
      String value =
          BrokerConfigDef.find(name).isPresent()
              ? context.settings().text(name)
              : context.settings().explicit().get(name);
      if (value != null) {
        values.put(name, value);
      }
    }
    values.remove(QuorumConfig.QUORUM_AUTO_JOIN_ENABLE_CONFIG); // QuorumJoin replaces it.
    return new AbstractConfig(definition, values, false);
  }

  private KafkaRaftLog openLog() throws IOException {
    PartitionFolder.create(context.around().disk(), logDirectory);
    context.around().disk().syncDirectory(logDirectory.getParent());
    KafkaScheduler scheduler = new KafkaScheduler(1, true, context.threadPrefix() + "raft-log-");
    scheduler.startup();
    closeLater(scheduler::shutdown);
    KafkaRaftLog opened =
        UnmappedRaftLog.open(
            logDirectory.toFile(),
            context.time(),
            scheduler,
            new MetadataLogConfig(config(MetadataLogConfig.CONFIG_DEF)),
            context.nodeId());
    closeLater(opened);
    return opened;
  }

  private KafkaRaftClient<ApiMessageAndVersion> openClient(Uuid directoryId) {
    ClusterSettings cluster = context.cluster();
    closeLater(channel);
    KafkaRaftClient<ApiMessageAndVersion> opened =
        new KafkaRaftClient<>(
            OptionalInt.of(context.nodeId()),
            directoryId,
            MetadataRecordSerde.INSTANCE,
            channel,
            log,
            context.time(),
            this::failAfter,
            new LogContext("[Raft of node " + context.nodeId() + "] "),
            cluster.isController(),
            context.clusterId(),
            cluster.bootstrapServers(),
            endpointsOf(cluster),
            Feature.KRAFT_VERSION.supportedVersionRange(),
            quorumConfig);
    closeLater(opened);
    opened.initialize(
        cluster.voters(),
        new FileQuorumStateStore(
            logDirectory.resolve(FileQuorumStateStore.DEFAULT_FILE_NAME).toFile()),
        context.metrics(),
        ignoresStaticVoters -> {});
    if (cluster.isController()) {
      channel.observe(new LeaderWatch(context, opened, listener)::requestEnded);
    }
    return opened;
  }

  static Endpoints endpointsOf(ClusterSettings cluster) {
    Map<ListenerName, InetSocketAddress> endpoints = new HashMap<>();
    for (Endpoint endpoint : cluster.controllerEndpoints()) {
      endpoints.put(
          new ListenerName(endpoint.listener()),
          InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()));
    }
    return Endpoints.fromInetSocketAddresses(endpoints);
  }

  private <T> CompletableFuture<T> failAfter(long timeoutMs) {
    CompletableFuture<T> future = new CompletableFuture<>();
    Runnable expire = () -> future.completeExceptionally(new TimeoutException("The wait is over."));
    // Idle fetches end at the last tick before their timeout, and so all at once.
    Future<?> task =
        timeoutMs >= 2 * NodeContext.TICK_MS
            ? context.atTickAfter(timeoutMs - NodeContext.TICK_MS / 2, expire)
            : context.after(timeoutMs, expire);
    future.whenComplete((value, failure) -> task.cancel(false));
    return future;
  }

  private MetadataLoader openLoader() {
    MetadataLoader opened =
        new MetadataLoader.Builder()
            .setNodeId(context.nodeId())
            .setTime(context.time())
            .setThreadNamePrefix(context.threadPrefix())
            .setFaultHandler(this::loadingFailed)
            .setHighWaterMarkAccessor(client::highWatermark)
            .build();
    closeLater(opened);
    SnapshotEmitter emitter =
        new SnapshotEmitter.Builder().setNodeId(context.nodeId()).setRaftClient(client).build();
    SnapshotGenerator snapshots =
        new SnapshotGenerator.Builder(emitter)
            .setNodeId(context.nodeId())
            .setTime(context.time())
            .setThreadNamePrefix(context.threadPrefix())
            .setFaultHandler(context.logged())
            .setMaxBytesSinceLastSnapshot(context.settings().metadataSnapshotBytes())
            .setMaxTimeSinceLastSnapshotNs(
                TimeUnit.MILLISECONDS.toNanos(context.settings().metadataSnapshotIntervalMs()))
            .setDisabledReason(snapshotsDisabled)
            .build();
    MetadataPublisher latest =
        new MetadataPublisher() {
          @Override
          public String name() {
            return "RaftNode";
          }

          @Override
          public void onMetadataUpdate(
              MetadataDelta delta, MetadataImage next, LoaderManifest manifest) {
            // Only the active controller counts, so that a sum over all nodes is right.
            if (delta.topicsDelta() != null && leaderAndEpoch().isLeader(context.nodeId())) {
              metrics.countElections(delta.topicsDelta());
            }
            image = next;
          }

          @Override
          public void close() {}
        };
    opened.installPublishers(List.of(latest, snapshots));
    return opened;
  }

  /** The loader goes on after a fault, with an image that may lack a record. */
  private RuntimeException loadingFailed(String message, Throwable cause) {
    snapshotsDisabled.compareAndSet(null, "a metadata record could not be loaded");
    return context.fatal().handleFault(message, cause);
  }

  private void closeLater(AutoCloseable part) {
    parts.add(() -> Utils.closeQuietly(part, "a part of the Raft client"));
  }

  private void run() {
    // Only a controller syncs its metadata log. Whoever sets the interval of the empty records
    // also chooses that of the syncs.
    boolean syncsWhenIdle =
        context.cluster().isController()
            && !context.settings().explicit().containsKey("metadata.max.idle.interval.ms");
    try (IdleSync idle = new IdleSync(logDirectory.getParent(), context.time().hiResClockMs())) {
      while (!isStopped && client.isRunning()) {
        client.poll();
        committedEnd = client.highWatermark().orElse(0); // It can throw on another thread.
        isLeader = client.leaderAndEpoch().isLeader(context.nodeId());
        votes.persist(isLeader);
        if (syncsWhenIdle) {
          idle.syncIfDue(context.time().hiResClockMs(), log.endOffset().offset());
        }
        stall.pollEnded();
      }
    } catch (IOException | RuntimeException | Error e) {
      context.fatal().handleFault("The Raft client of " + logDirectory + " failed", e);
    }
  }

  public KafkaRaftClient<ApiMessageAndVersion> client() {
    return client;
  }

  @Override
  public String problems() {
    return (votes.whyNotVoting().orElse("") + " " + channel.problems()).trim();
  }

  public QuorumMetrics metrics() {
    return metrics;
  }

  public MetadataLoader loader() {
    return loader;
  }

  public QuorumConfig quorumConfig() {
    return quorumConfig;
  }

  /** {@code __cluster_metadata-0}. */
  public Path logDirectory() {
    return logDirectory;
  }

  @Override
  public MetadataImage image() {
    return image;
  }

  @Override
  public LeaderAndEpoch leaderAndEpoch() {
    return client.leaderAndEpoch();
  }

  @Override
  public short kraftVersion() {
    return client.kraftVersion().featureLevel();
  }

  @Override
  @SuppressWarnings("FutureReturnValueIgnored") // the loader reports its own faults
  public void publishTo(MetadataPublisher publisher) {
    loader.installPublishers(List.of(publisher));
  }

  @Override
  public Optional<Node> leader() {
    OptionalInt id = client.leaderAndEpoch().leaderId();
    return id.isPresent() ? client.voterNode(id.getAsInt(), listener) : Optional.empty();
  }

  @Override
  public List<Node> possibleLeaders() {
    List<Node> known = leader().stream().toList();
    if (!isBlocked) {
      return known;
    }
    List<Node> others = otherVoters();
    return others.isEmpty() ? known : others;
  }

  @Override
  public List<Node> otherVoters() {
    return voters().stream()
        .filter(id -> id != context.nodeId())
        .flatMap(id -> client.voterNode(id, listener).stream())
        .toList();
  }

  @Override
  public Map<Path, Long> pendingSyncsMs() {
    return Map.of(logDirectory.getParent(), stall.sampleMs(thread));
  }

  /** The Raft client does not list its voters, but says whether an id is one. */
  @Override
  public List<Integer> voters() {
    Set<Integer> ids = new TreeSet<>(image.cluster().controllers().keySet());
    ids.addAll(context.cluster().voters().keySet());
    return ids.stream().filter(id -> client.voterNode(id, listener).isPresent()).toList();
  }

  /** Whether this node's log lists its id among the voters, with any directory id. */
  boolean hasVoterId() {
    return client.voterNode(context.nodeId(), listener).isPresent();
  }

  /** Serves a request of one of the Raft APIs. */
  public CompletableFuture<ApiMessage> handle(RequestContext origin, ApiMessage request) {
    return handle(origin.listenerName, origin.correlationId(), origin.apiVersion(), request);
  }

  /** Serves a request of one of the Raft APIs that arrived on this listener. */
  public CompletableFuture<ApiMessage> handle(
      ListenerName arrivedOn, int correlationId, short version, ApiMessage request) {
    Optional<ApiMessage> rejection = votes.rejection(request);
    if (rejection.isPresent()) {
      return CompletableFuture.completedFuture(rejection.get());
    }
    return client
        .handle(
            new RaftRequest.Inbound(
                arrivedOn, correlationId, version, request, context.time().milliseconds()))
        .<ApiMessage>thenApply(RaftMessage::data)
        .toCompletableFuture();
  }

  /**
   * Gives up any leadership and stops the Raft client. The controller listeners must still be open.
   *
   * @param awaitsSuccessor whether other voters may stay, and elect a leader
   */
  public synchronized void resign(boolean awaitsSuccessor) {
    if (thread.isAlive()) {
      // The client warns when its own timeout ends, which is normal if all voters stop.
      client.shutdown(Integer.MAX_VALUE);
      try {
        thread.join(awaitsSuccessor ? SUCCESSION_MS : RESIGN_MS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
      isStopped = true;
      client.shutdown(Integer.MAX_VALUE); // Ends its poll.
      Threads.join(thread);
    }
  }

  @Override
  public void close() throws IOException {
    resign(false);
    parts.close();
  }
}
