package io.tidelog.metrics.snapshot;

import io.tidelog.controller.ClusterControl;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.metrics.Distribution;
import io.tidelog.metrics.ListenerStats;
import io.tidelog.metrics.Traffic;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Features;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.replica.Topic;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.journal.JournalCounts;
import io.tidelog.storage.store.FileUsage;
import io.tidelog.storage.store.LogStore;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Reads the current state of a broker. It keeps no state and applies no ACLs. Counters count from
 * startup. Thread-safe, but not for event loops.
 */
public final class BrokerMonitor {
  private final LogStore store;
  private final MetadataCache cache;
  private final Features features;
  private final Optional<ClusterControl> cluster;

  private final Optional<ReplicaManager> replicas;
  private final Transactions transactions;

  private final BrokerMetrics metrics;

  public BrokerMonitor(
      LogStore store, CombinedNode node, Transactions transactions, BrokerMetrics metrics) {

    this.store = store;
    this.cache = node.cache();
    this.features = node.features();
    this.cluster = node.cluster();

    this.replicas = node.replicas();
    this.transactions = transactions;

    this.metrics = metrics;
  }

  public Features features() {
    return features;
  }

  /** The traffic of all topics, including deleted ones. */
  public Traffic totalTraffic() {
    return cache.totalTraffic().read();
  }

  /** All topics by name, including the internal ones. */
  public List<TopicStats> topics() {
    boolean reportsLeaderless = unfencedBrokers().getMin() == nodeId();
    return cache.all().stream()
        .sorted(Comparator.comparing(Topic::name))
        .map(topic -> statsOf(topic, reportsLeaderless))
        .toList();
  }

  private TopicStats statsOf(Topic topic, boolean reportsLeaderless) {
    return new TopicStats(
        topic.name(),
        topic.traffic().read(),
        topic.partitionCount(),
        topic.localPartitions().stream()
            .map(partition -> PartitionStats.of(partition, isOffline(topic, partition)))
            .toList(),
        ReplicaSet.evenOfSingleNode(cache, topic).stream()
            .filter(set -> set.isOffline() ? reportsLeaderless : set.leader() == nodeId())
            .toList());
  }

  public int nodeId() {
    return cache.node().nodeId();
  }

  private IntSummaryStatistics unfencedBrokers() {
    return cache.image().cluster().brokers().values().stream()
        .filter(broker -> !broker.fenced())
        .mapToInt(BrokerRegistration::id)
        .summaryStatistics();
  }

  private boolean isOffline(Topic topic, Partition partition) {
    return DirectoryStats.isClosedInUse(cache, topic, partition) && !isShuttingDown();
  }

  public ClusterStats cluster() {
    if (cluster.isEmpty()) {
      return ClusterStats.SINGLE_NODE;
    }
    int nodeId = nodeId();
    IntSummaryStatistics unfenced = unfencedBrokers();
    int leaderless = 0;
    int underReplicated = 0;
    for (Topic topic : cache.all()) {
      for (ReplicaSet replicas : ReplicaSet.of(cache, topic)) {
        leaderless += replicas.isOffline() ? 1 : 0;
        underReplicated += replicas.leader() == nodeId && replicas.isUnderReplicated() ? 1 : 0;
      }
    }
    return new ClusterStats(
        (int) unfenced.getCount(),
        cluster.get().activeController().orElse(-1) == nodeId,
        unfenced.getMin() == nodeId ? leaderless : 0,
        underReplicated);
  }

  /** Empty on a single node. */
  public ReplicationStats replication() {
    return replicas
        .map(manager -> ReplicationStats.of(cache, manager))
        .orElse(ReplicationStats.SINGLE_NODE);
  }

  private boolean isShuttingDown() {
    return metrics.phase() == BrokerMetrics.Phase.SHUTTING_DOWN;
  }

  /** The APIs that clients have used. */
  public List<ApiStats> apis() {
    return metrics.apis();
  }

  public ApiStats consumerFetches() {
    return metrics.consumerFetches();
  }

  public ApiStats followerFetches() {
    return metrics.followerFetches();
  }

  public List<ListenerStats> listeners() {
    return metrics.listeners();
  }

  /** How many of this broker's replicas have this durability in effect. */
  public long replicasWith(Durability durability) {
    return cache.all().stream()
        .flatMap(topic -> topic.localPartitions().stream())
        .filter(partition -> partition.log().settings().durability() == durability)
        .count();
  }

  /** By data directory. */
  public Map<Path, JournalCounts> journals() {
    return store.journals().counts();
  }

  public Distribution fsyncs() {
    return metrics.fsyncs();
  }

  /** Empty if the transaction coordinator is still loading, or does not respond in time. */
  public Optional<OpenTransactions> transactions(Duration wait) {
    try {
      List<Long> startsMs = transactions.openSinceMs().get(wait.toNanos(), TimeUnit.NANOSECONDS);
      long nowMs = metrics.clock().millis();
      long oldestMs = startsMs.stream().reduce(nowMs, Math::min);
      return Optional.of(new OpenTransactions(startsMs.size(), nowMs - oldestMs));
    } catch (ExecutionException | TimeoutException unavailable) {
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return Optional.empty();
    }
  }

  /** The data directories, in the order of the settings. */
  public List<DirectoryStats> directories() {
    return DirectoryStats.of(store, cache, metrics.surroundings().disk(), this::isShuttingDown);
  }

  public CompactionBacklog compaction() {
    return CompactionBacklog.of(store);
  }

  /** The background tasks, such as retention or a flush, that failed and are being retried. */
  public int failingTasks() {
    return store.taskFailures().size();
  }

  /** The use of each budget and limit. */
  public List<BudgetUse> budgets() {
    return Budgets.of(cache, metrics);
  }

  /** The caches of open segments and index pages. */
  public FileUsage files() {
    return store.fileUsage();
  }

  /** The tasks that workers are running for the event loops. */
  public int runningWorkerTasks() {
    return metrics.workers().busy();
  }

  /** The tasks that wait for a worker. */
  public int queuedWorkerTasks() {
    return metrics.workers().queued();
  }

  /** Whether the broker can go on without a restart. It waits for no other thread. */
  public Health liveness() {
    return Health.liveness(metrics.phase(), listeners(), directories());
  }

  /** Whether the broker serves clients. It waits for no other thread. */
  public Health readiness() {
    Health own = Health.readiness(metrics.phase(), listeners(), directories());
    return own.isOk()
        ? cluster
            .flatMap(ClusterControl::whyNotReady)
            .map(why -> new Health(false, why))
            .orElse(own)
        : own;
  }
}
