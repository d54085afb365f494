package io.tidelog.clock;

import io.tidelog.feature.JsonCall;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.security.acl.Permission;
import io.tidelog.store.Scheduler;
import io.tidelog.store.Surroundings;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Exchanges clocks with the other brokers, and reports a disagreement. It asks the unfenced brokers
 * at startup, after a change of any registration, and once a minute.
 */
@NullMarked
public final class ClockWatch implements NodeFeature {
  private static final Logger LOG = LoggerFactory.getLogger(ClockWatch.class);
  public static final JsonCall<Query, Reading> CALL =
      new JsonCall<>("tidelog.clock", Query.class, Reading.class);
  private static final long INTERVAL_MS = 60_000;
  private static final long RETRY_MS = 1_000;

  /** The broker that asks. */
  public record Query(int broker) {}

  /** The wall clock of the broker that responds. */
  public record Reading(long nowMs) {}

  private final CombinedNode node;
  private final PeerClocks clocks;
  private final InstantSource clock;
  private final Scheduler scheduler;
  private final int self;

  /** The brokers with a request in flight, or a retry to come. */
  private final Set<Integer> asked = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean hasWarned = new AtomicBoolean();

  public ClockWatch(CombinedNode node, PeerClocks clocks, Surroundings around) {
    this.node = node;
    this.clocks = clocks;
    this.clock = around.clock();
    this.scheduler = around.scheduler();
    this.self = node.cache().node().nodeId();
  }

  public void start() {
    clocks.beginAsking();
    node.cache()
        .addListener((delta, image) -> {
          if (delta.clusterDelta() != null) {
            scheduler.execute(this::askAll);
          }
        });
    scheduler.execute(this::askAll);
    scheduler.every(INTERVAL_MS, this::askAll);
  }

  /** The lock keeps an older image from replacing a newer one. */
  private synchronized void askAll() {
    ClusterImage cluster = node.cache().image().cluster();
    clocks.setBrokers(cluster.brokers().keySet());
    for (int id : cluster.brokers().keySet()) {
      if (id != self && asked.add(id)) {
        ask(id);
      }
    }
  }

  private synchronized void ask(int broker) {
    BrokerRegistration registration = node.cache().image().cluster().broker(broker);
    if (registration == null || registration.fenced()) {
      asked.remove(broker);
      return;
    }
    var request = new DescribeConfigsRequest.Builder(CALL.request(broker, new Query(self)));
    CompletableFuture<?> unused =
        node.leaders()
            .send(broker, request, Leaders.Lane.NODE)
            .thenAccept(response -> heard(broker, response))
            .whenComplete((none, failure) -> {
              if (clocks.awaits(broker)) {
                scheduler.after(RETRY_MS, () -> ask(broker));
              } else {
                asked.remove(broker);
              }
            });
  }

  private void heard(int broker, AbstractResponse response) {
    clocks.heard(
        broker, CALL.result((DescribeConfigsResponseData) response.data()).map(Reading::nowMs));
    Optional<String> problem = clocks.disagreement(clock.millis());
    if (hasWarned.getAndSet(problem.isPresent()) != problem.isPresent()) {
      problem.ifPresentOrElse(
          detail -> LOG.warn("Broker {}: {}", self, detail),
          () -> LOG.info("Broker {}: its clock agrees with the majority now", self));
    }
  }

  @Override
  public List<NodeCall> calls() {
    return List.of((request, query, serving) ->
        CALL.isAskedBy(query, self)
                && serving.access().allowsQuietly(request, Permission.CLUSTER_ACTION)
            ? Optional.of(() ->
                CompletableFuture.completedFuture(CALL.response(self, new Reading(clock.millis()))))
            : Optional.empty());
  }

  @Override
  public FeatureReport report() {
    List<Problem> problems =
        clocks.disagreement(clock.millis()).stream()
            .map(detail -> new Problem(Finding.Kind.CLOCK_DISAGREES, "", detail))
            .toList();
    return new FeatureReport(Set.of(), problems, null);
  }

  @Override
  public Phase shutdownPhase() {
    return Phase.REQUESTS;
  }

  /** The scheduler and the connections close with the node. */
  @Override
  public void close() {}
}
