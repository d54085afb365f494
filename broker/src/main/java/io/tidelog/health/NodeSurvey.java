package io.tidelog.health;

import io.tidelog.controller.ClusterControl;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.metrics.snapshot.ReplicaSet;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * The facts as a running broker observes them: its own metadata, and the responses of the other
 * nodes. It asks as this node and applies no ACLs. Thread-safe, but not for event loops.
 */
public final class NodeSurvey implements AutoCloseable {
  private static final long WAIT_MS = 1_000;

  /** Longer than any usual scrape interval. */
  private static final long MAX_AGE_NANOS = TimeUnit.MINUTES.toNanos(3);

  private static final long SHARED_NANOS = TimeUnit.SECONDS.toNanos(1);

  private record Taken(Facts facts, long atNanos) {}

  private final MetadataCache cache;
  private final int nodeId;
  private final Reporter reporter;
  private final Platform platform;
  private final Platform.Pool background;
  private final Survey survey;
  private final AtomicBoolean isRefreshing = new AtomicBoolean();
  private volatile Taken last;

  /** Null on a single node. */
  private final ClusterControl cluster;

  public NodeSurvey(CombinedNode node, Transactions transactions, Surroundings around) {
    this.cache = node.cache();
    this.nodeId = cache.node().nodeId();
    this.cluster = node.cluster().orElse(null);
    this.reporter = new Reporter(node, transactions, around);
    this.platform = around.platform();
    this.background = platform.newPool("tidelog-health", 1);
    this.survey = new Survey(new Peers(), 2 * WAIT_MS, WAIT_MS);
  }

  /** Asks the other nodes. It takes a second if one is silent, and five until that is fenced. */
  public Facts now() {
    Facts settled = survey.settled(newest -> round());
    Views views = settled.views();
    Facts facts =
        settled.with(
            new Views(
                views.all(), views.outdated(), views.outdated().containsKey(nodeId), List.of()));
    last = new Taken(facts, platform.nanoTime());
    return facts;
  }

  private Facts round() {
    List<Facts.Partition> partitions = partitions();
    return survey.take(cache.node().clusterId(), brokers(partitions), partitions);
  }

  /** Like {@link #now}, but callers share one survey while it runs and for a second after it. */
  public synchronized Facts shared() {
    Taken taken = last;
    return taken != null && platform.nanoTime() - taken.atNanos() < SHARED_NANOS
        ? taken.facts()
        : now();
  }

  /**
   * Returns this node's current facts with the last responses of the others, and asks those again
   * in the background. So it never waits for another node.
   */
  public Facts withoutWaiting() {
    Taken taken = last;
    Facts before =
        taken == null || platform.nanoTime() - taken.atNanos() > MAX_AGE_NANOS
            ? null
            : taken.facts();
    List<Facts.Partition> partitions = partitions();
    List<Facts.Broker> brokers = new ArrayList<>();
    for (Facts.Broker broker : brokers(partitions)) {
      brokers.add(
          broker.id() == nodeId
              ? broker.with(null, reporter.report(List.of()))
              : withLastResponse(broker, before));
    }
    refresh();
    return new Facts(
        cache.node().clusterId(),
        brokers,
        partitions,
        before == null ? Quorum.reported(brokers, false) : before.quorum(),
        before == null ? null : before.hanging(),
        before == null ? Views.NONE : before.views());
  }

  private static Facts.Broker withLastResponse(Facts.Broker broker, Facts before) {
    for (Facts.Broker old : before == null ? List.<Facts.Broker>of() : before.brokers()) {
      // A broker that was unfenced since then is no longer silent.
      if (old.id() == broker.id() && (broker.isFenced() || !old.isFenced())) {
        return broker.with(old.silence(), old.report());
      }
    }
    return broker;
  }

  private void refresh() {
    if (!isRefreshing.compareAndSet(false, true)) {
      return;
    }
    try {
      background.execute(() -> {
        try {
          now();
        } finally {
          isRefreshing.set(false);
        }
      });
    } catch (RejectedExecutionException closed) {
      // No later scrape needs the result.
    }
  }

  private List<Facts.Partition> partitions() {
    List<Facts.Partition> all = new ArrayList<>();
    List<Integer> self = List.of(nodeId);
    for (Topic topic : cache.all()) {
      for (int index = 0; cluster == null && index < topic.partitionCount(); index++) {
        all.add(new Facts.Partition(topic.name(), index, nodeId, self, self, 1));
      }
      for (ReplicaSet set : ReplicaSet.of(cache, topic)) {
        List<Integer> replicas =
            set.replicas().stream().filter(id -> !set.adding().contains(id)).toList();
        all.add(
            new Facts.Partition(
                topic.name(),
                set.partition(),
                set.leader(),
                replicas,
                set.adding(),
                set.isr(),
                offline(topic.partitions().get(set.partition()).state()),
                set.minIsr()));
      }
    }
    return all;
  }

  private List<Integer> offline(PartitionRegistration state) {
    ClusterImage nodes = cache.image().cluster();
    return Arrays.stream(state.replicas)
        .filter(
            id -> nodes.broker(id) != null && !nodes.broker(id).hasOnlineDir(state.directory(id)))
        .boxed()
        .toList();
  }

  private List<Facts.Broker> brokers(List<Facts.Partition> partitions) {
    Map<Integer, Facts.Broker> all = new TreeMap<>();
    all.put(nodeId, new Facts.Broker(nodeId, null, -1, null, false));
    if (cluster != null) {
      cache
          .image()
          .cluster()
          .brokers()
          .forEach((id, one) ->
              all.put(id, new Facts.Broker(id, null, -1, one.rack().orElse(null), one.fenced())));
    }
    return Facts.withHoldersOf(partitions, all.values());
  }

  /** Does not interrupt a survey, which may be reading a file. */
  @Override
  public void close() {
    background.shutdown();
  }

  private final class Peers implements Survey.Nodes {
    /** A request to the controller is repeated for a minute, so surveys share a pending one. */
    private CompletableFuture<AbstractResponse> quorum;

    @Override
    public CompletableFuture<AbstractResponse> send(
        Facts.Broker to, AbstractRequest.Builder<?> request) {
      if (to.id() != nodeId) {
        return cluster.sendToBroker(to.id(), request);
      }
      if (request.build() instanceof DescribeConfigsRequest configs) {
        return reporter
            .respond(configs.data(), topic -> true, topic -> true)
            .thenApply(DescribeConfigsResponse::new);
      }
      return CompletableFuture.completedFuture(
          request.apiKey() == ApiKeys.METADATA
              ? ownMetadata()
              : new ApiVersionsResponse(new ApiVersionsResponseData()));
    }

    private AbstractResponse ownMetadata() {
      MetadataResponseData own = new MetadataResponseData().setClusterId(cache.node().clusterId());
      brokers(List.of()).stream()
          .filter(broker -> !broker.isFenced())
          .forEach(
              broker -> own.brokers().add(new MetadataResponseBroker().setNodeId(broker.id())));
      return new MetadataResponse(own, ApiKeys.METADATA.latestVersion());
    }

    @Override
    public synchronized CompletableFuture<AbstractResponse> sendToController(
        AbstractRequest.Builder<?> request) {
      if (cluster == null) {
        return CompletableFuture.failedFuture(new UnsupportedOperationException());
      }
      if (quorum == null || quorum.isDone()) {
        quorum = cluster.sendToController(request);
      }
      return quorum;
    }
  }
}
