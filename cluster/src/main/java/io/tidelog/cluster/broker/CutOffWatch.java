package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.PortProbe;
import io.tidelog.cluster.net.PortProbe.Port;
import io.tidelog.cluster.raft.MetadataSource;
import io.tidelog.disk.GuardedBy;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.runtime.Scheduler;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the clients of a leader that may be cut off reconnect. A client refreshes its metadata
 * then, usually at another broker, and so finds a new leader if there is one. Thread-safe.
 *
 * <p>Nothing on this node distinguishes a broken link from other hosts that have all gone silent.
 * Hence the invariants:
 *
 * <ul>
 *   <li><b>The leader keeps its role and its records, and rejects no request.</b> It sends the
 *       responses in progress before it closes a connection, and serves the next connection.
 *   <li><b>No record is lost or duplicated.</b> Only consumers and idempotent producers reconnect.
 *   <li><b>Nothing happens if there is evidence that no other broker can have taken over:</b> the
 *       followers still fetch, or the voters' hosts show that the quorum is down.
 * </ul>
 *
 * <p>Empty fetches and timeouts do not make librdkafka refresh its metadata. These alternatives do
 * harm:
 *
 * <ul>
 *   <li>Resign, or make {@code acks=1} wait. The last node of a cluster would stop serving.
 *   <li>Return NOT_LEADER_OR_FOLLOWER, or close the connection of each Metadata request. Without a
 *       successor, producers could use up their retries, and no new client could start.
 *   <li>Close every connection, or end the waits of {@code acks=all} early. {@code acks=0} would
 *       lose requests, and producers without idempotence would write duplicates.
 *   <li>Believe a client that sends a later leader epoch. Any client could depose a leader, and the
 *       clients that wait do not know that epoch.
 * </ul>
 */
@NullMarked
final class CutOffWatch {
  private static final Logger LOG = LoggerFactory.getLogger(CutOffWatch.class);

  /** A client may ask this broker again, or start later, so the rounds never end. */
  private static final long MAX_INTERVAL_MS = 60_000;

  private final NodeContext context;
  private final MetadataSource raft;
  private final MetadataCache cache;
  private final Runnable reconnectClients;
  private final PortProbe ports;
  private final Executor threads;
  private final long sessionMs;

  @GuardedBy("this")
  private long lastRoundMs;

  CutOffWatch(
      NodeContext context, MetadataSource raft, MetadataCache cache, Runnable reconnectClients) {
    this.context = context;
    this.raft = raft;
    this.cache = cache;
    this.reconnectClients = reconnectClients;
    this.ports = new PortProbe(context.time()::hiResClockMs);
    this.threads = context.around().scheduler().lane(Scheduler.Lane.SYNCS)::execute;
    this.sessionMs = context.settings().number("broker.session.timeout.ms");
    this.lastRoundMs = context.time().hiResClockMs();
  }

  /**
   * Does not block.
   *
   * @param silenceMs the time since a controller last accepted a heartbeat
   */
  synchronized void heartbeatFailed(long silenceMs) {
    long nowMs = context.time().hiResClockMs();
    if (silenceMs > sessionMs
        && nowMs - lastRoundMs >= Math.min(silenceMs / 5, MAX_INTERVAL_MS)
        && !raft.otherVoters().isEmpty()) {
      lastRoundMs = nowMs;
      threads.execute(this::check);
    }
  }

  private void check() {
    if (!hasSilentFollower()) {
      return;
    }
    List<CompletableFuture<Port>> probes =
        raft.otherVoters().stream()
            .map(voter -> CompletableFuture.supplyAsync(() -> ports.probe(voter), threads))
            .toList();
    CompletableFuture<?> unused =
        CompletableFuture.allOf(probes.toArray(CompletableFuture<?>[]::new))
            .thenRun(() -> probed(probes.stream().map(CompletableFuture::join).toList()));
  }

  private void probed(List<Port> others) {
    // The quorum may have returned during the probes.
    if (mayWorkWithoutThisNode(others, raft.voters().size())
        && !raft.heardFromQuorumWithin(sessionMs)) {
      LOG.warn(
          "Broker {} reaches neither the controller quorum nor all its followers, so other brokers may lead its partitions. It keeps serving, but closes the connections of consumers and idempotent producers so that they refresh their metadata",
          context.nodeId());
      reconnectClients.run();
    }
  }

  /** A member of the ISR that has taken over, or follows a new leader, no longer fetches here. */
  private boolean hasSilentFollower() {
    long nowMs = context.around().elapsedMs();
    return cache.all().stream()
        .flatMap(topic -> topic.ledPartitions().stream())
        .flatMap(partition -> partition.followers().stream())
        .anyMatch(each -> each.isInSync() && nowMs - each.lastFetchMs() > sessionMs / 2);
  }

  /**
   * A voter that refuses connections is down. If no port is silent, the network works, and this
   * node would have found a leader.
   *
   * @param others the controller ports of the other voters
   */
  static boolean mayWorkWithoutThisNode(List<Port> others, int voters) {
    int mayBeUp = others.size() - Collections.frequency(others, Port.REFUSED);
    return others.contains(Port.UNKNOWN) && mayBeUp > voters / 2;
  }
}
