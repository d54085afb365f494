package io.tidelog.cluster.fetch;

import io.tidelog.cluster.fetch.FollowedPartition.Key;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.controller.ClusterControl;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.health.Reporting;
import io.tidelog.metrics.FetcherGauges;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.FollowerReplica;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaListener;
import io.tidelog.replica.ReplicaManager;
import io.tidelog.replica.ReplicationThrottle;
import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.TopicIdPartition;

/**
 * Gives each partition that this broker follows to a fetcher of its leader, and starts and stops
 * the fetchers.
 */
public final class Fetchers implements ReplicaListener, FetcherGauges, Reporting, Closeable {
  /** The first version with the broker epoch. Later ones add nothing that a follower needs. */
  private static final short MAX_FETCH_VERSION = 15;

  private static final long MIN_RATE_WINDOW_MS = 4000;

  private final NodeContext context;
  private final ReplicaManager replicas;
  private final MetadataCache cache;
  private final FetchHost host;
  private final FetcherDriver.Factory factory;

  /** Guarded by this, like the fields below. */
  private final Map<Key, Assignment> assignments = new HashMap<>();

  /** By leader id and number. Only those that are needed. */
  private final Map<Integer, Map<Integer, Running>> byLeader = new HashMap<>();

  /** Includes those that are stopping. */
  private final List<FetcherDriver> drivers = new ArrayList<>();

  private ConfigurationsImage configs;
  private int fetchersPerLeader;
  private boolean isClosed;

  private record Assignment(FollowedPartition partition, int leaderId, Running running) {}

  private static final class Running {
    final Fetcher fetcher;
    final FetcherDriver driver;
    int partitions;
    private long countedMs;
    private long counted;
    private double perSecond;

    Running(Fetcher fetcher, FetcherDriver driver, long nowMs) {
      this.fetcher = fetcher;
      this.driver = driver;
      this.countedMs = nowMs;
    }

    double rateAt(long nowMs) {
      if (nowMs - countedMs >= MIN_RATE_WINDOW_MS) {
        long responses = fetcher.responses();
        perSecond = 1000.0 * (double) (responses - counted) / (double) (nowMs - countedMs);
        counted = responses;
        countedMs = nowMs;
      }
      return perSecond;
    }
  }

  private Fetchers(NodeContext context, CombinedNode node, FetcherDriver.Factory factory) {
    this.factory = factory;
    this.context = context;
    this.cache = node.cache();
    this.replicas = node.replicas().orElseThrow();
    this.host =
        new BrokerHost(
            FetchSettings.of(context.settings()),
            context,
            node.cache(),
            node.cluster().orElseThrow(),
            replicas.followerThrottle());
  }

  /** Starts to fetch the partitions that a broker follows, now and later. */
  public static Fetchers start(
      NodeContext context, CombinedNode node, FetcherDriver.Factory factory) {
    Fetchers fetchers = new Fetchers(context, node, factory);
    fetchers.published(node.cache().image());
    fetchers.replicas.addListener(fetchers);
    node.features().add(fetchers);
    return fetchers;
  }

  @Override
  public synchronized double minFetchRate() {
    return byLeader.values().stream()
        .flatMap(all -> all.values().stream())
        .mapToDouble(running -> running.rateAt(host.nowMs()))
        .min()
        .orElse(0);
  }

  /** One problem for each leader. The ISR shows it only after a write and a timeout. */
  @Override
  public synchronized FeatureReport report() {
    Map<Integer, Problem> problems = new TreeMap<>();
    for (Assignment one : assignments.values()) {
      if (!problems.containsKey(one.leaderId)) {
        one.running
            .fetcher
            .lastingFailure(one.partition)
            .ifPresent(detail -> problems.put(one.leaderId, problem(one.partition, detail)));
      }
    }
    return new FeatureReport(Set.of(), List.copyOf(problems.values()), null);
  }

  private static Problem problem(FollowedPartition waiting, String detail) {
    OptionalInt index = OptionalInt.of(waiting.key.index());
    return new Problem(Finding.Kind.REPLICATION_FAILING, waiting.topic, detail, "", index);
  }

  @Override
  public synchronized void becameFollower(Topic topic, Partition partition) {
    Key key = unassign(topic, partition);
    if (partition instanceof FollowerReplica following && !isClosed) {
      assign(
          new FollowedPartition(key, topic.name(), following.follower()), partition.state().leader);
    }
  }

  private void assign(FollowedPartition followed, int leaderId) {
    try {
      Running running = leastBusy(leaderId);
      assignments.put(followed.key, new Assignment(followed, leaderId, running));
      running.partitions++;
      running.fetcher.add(followed);
    } catch (IOException e) {
      context.fatal().handleFault("A fetcher cannot be started", e);
    }
  }

  @Override
  public synchronized void becameLeader(Topic topic, Partition partition) {
    unassign(topic, partition);
  }

  @Override
  public synchronized void removed(Topic topic, Partition old) {
    unassign(topic, old);
  }

  private Key unassign(Topic topic, Partition partition) {
    Key key = new Key(topic.id(), partition.index());
    Assignment old = assignments.remove(key);
    if (old != null) {
      old.running.partitions--;
      old.running.fetcher.remove(old.partition);
    }
    return key;
  }

  private Running leastBusy(int leaderId) throws IOException {
    Map<Integer, Running> all = byLeader.computeIfAbsent(leaderId, id -> new TreeMap<>());
    Running best = null;
    for (int i = 0; i < fetchersPerLeader; i++) {
      Running running = all.get(i);
      if (running == null) {
        running = startFetcher(leaderId, i);
        all.put(i, running);
        return running;
      }
      if (best == null || running.partitions < best.partitions) {
        best = running;
      }
    }
    return best;
  }

  private Running startFetcher(int leaderId, int index) throws IOException {
    String name = context.threadPrefix() + "fetcher-" + leaderId + "-" + index;
    Fetcher fetcher = new Fetcher(leaderId, host);
    FetcherDriver driver = factory.start(context, name, fetcher);
    fetcher.wakeWith(driver::wakeUp);
    drivers.removeIf(FetcherDriver::hasEnded);
    drivers.add(driver);
    return new Running(fetcher, driver, host.nowMs());
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // An image keeps the configs that have not changed.
  public synchronized void published(MetadataImage image) {
    if (image.configs() != configs) {
      configs = image.configs();
      resizeTo(configuredFetchers());
    }
    stopOrWakeFetchers();
  }

  /** A controller stores broker configs unchecked, so an invalid value leaves the static one. */
  private int configuredFetchers() {
    String value =
        cache
            .configs()
            .serverValues(cache.configs().altered(configs))
            .getOrDefault("num.replica.fetchers", "")
            .trim();
    return value.matches("[1-9]\\d{0,8}") ? Integer.parseInt(value) : host.settings().fetchers();
  }

  private void resizeTo(int fetchers) {
    if (fetchers != fetchersPerLeader) {
      fetchersPerLeader = fetchers;
      for (Assignment old : assignments.values()) {
        old.running.fetcher.handOver(old.partition, () -> reassign(old));
      }
      byLeader.values().forEach(all -> all.values().forEach(running -> running.driver.wakeUp()));
    }
  }

  /** Has no effect if the partition has got another role or fetcher meanwhile. */
  private synchronized void reassign(Assignment old) {
    FollowedPartition moved = old.partition;
    if (!isClosed && assignments.remove(moved.key, old)) {
      old.running.partitions--;
      assign(new FollowedPartition(moved.key, moved.topic, moved.follower), old.leaderId);
      stopOrWakeFetchers();
    }
  }

  private void stopOrWakeFetchers() {
    for (Map<Integer, Running> all : byLeader.values()) {
      for (Iterator<Running> each = all.values().iterator(); each.hasNext(); ) {
        Running running = each.next();
        if (running.partitions == 0 || isClosed) {
          running.fetcher.stop();
          running.driver.stop();
          each.remove();
        } else if (running.fetcher.hasAdditions()) {
          running.driver.wakeUp();
        }
      }
    }
  }

  /** Abandons the requests in flight, and waits for appends that have begun. */
  @Override
  public void close() {
    replicas.removeListener(this);
    List<FetcherDriver> running;
    synchronized (this) {
      isClosed = true;
      stopOrWakeFetchers();
      running = List.copyOf(drivers);
    }
    running.forEach(FetcherDriver::join);
  }

  private record BrokerHost(
      FetchSettings settings,
      NodeContext context,
      MetadataCache cache,
      ClusterControl control,
      ReplicationThrottle throttle)
      implements FetchHost {
    @Override
    public long nowMs() {
      return context.time().hiResClockMs();
    }

    @Override
    public int nodeId() {
      return context.nodeId();
    }

    @Override
    public long brokerEpoch() {
      return control.brokerEpoch();
    }

    @Override
    public Set<TopicIdPartition> handedOver() {
      return control.handedOver();
    }

    @Override
    public short fetchVersion() {
      short common = cache.image().features().metadataVersionOrThrow().fetchRequestVersion();
      return (short) Math.min(common, MAX_FETCH_VERSION);
    }

    @Override
    public Optional<Node> endpoint(int brokerId) {
      return context.clients().broker(cache.image(), brokerId);
    }

    @Override
    public boolean isThrottled(String topic, int partition) {
      return throttle.isThrottled(topic, partition);
    }

    @Override
    public boolean isThrottleExceeded() {
      return throttle.isExceeded();
    }

    @Override
    public void recordThrottled(long bytes, boolean isCatchingUp) {
      if (isCatchingUp) {
        throttle.record(bytes);
      } else {
        throttle.recordInSync(bytes);
      }
    }

    @Override
    public boolean skipsUploadedSegments() {
      return Boolean.parseBoolean(
          cache
              .configs()
              .serverValues(cache.configs().altered(cache.image().configs()))
              .getOrDefault("follower.fetch.last.tiered.offset.enable", "")
              .trim());
    }

    @Override
    public CompletableFuture<RemoteEnd> remoteEnd(
        PartitionLog log, int leaderEpoch, long offset, int attempt) {
      return cache.remote().call(tier -> tier.endOf(log, leaderEpoch, offset, attempt));
    }
  }
}
