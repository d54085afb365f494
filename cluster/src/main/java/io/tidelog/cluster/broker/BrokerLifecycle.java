package io.tidelog.cluster.broker;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.CordonedDirectories;
import io.tidelog.metadata.Features;
import io.tidelog.storage.pace.LogInterval;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.BrokerHeartbeatRequest;
import org.apache.kafka.common.requests.BrokerHeartbeatResponse;
import org.apache.kafka.common.requests.BrokerRegistrationRequest;
import org.apache.kafka.common.requests.BrokerRegistrationResponse;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers the broker and sends its heartbeats, until the controller lets it shut down. */
final class BrokerLifecycle {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);

  /** The time between heartbeats while the broker waits to be unfenced or to shut down. */
  private static final long HURRIED_MS = 50;

  private static final long OVERDUE_MS = 1000;
  private static final long ATTEMPT_MS = 2000;
  private static final long WARNING_INTERVAL_MS = 30_000;

  private final NodeContext context;
  private final ControllerChannel channel;
  private final MetadataFeed feed;
  private final CordonedDirectories cordoned;
  private final Uuid incarnationId = Uuid.randomUuid();
  private final long intervalMs;
  private final long sessionMs;
  private final CompletableFuture<Void> unfenced = new CompletableFuture<>();
  private final CompletableFuture<Void> mayShutDown = new CompletableFuture<>();
  private final Set<Uuid> offlineDirectories = new CopyOnWriteArraySet<>();

  private volatile long epoch = -1;
  private volatile boolean isFenced = true;
  private volatile boolean wantsUnfence;
  private volatile boolean wantsShutdown;
  private volatile long lastResponseMs;
  private volatile LongConsumer failures = silenceMs -> {};

  /** Empty until the logs are open. */
  private volatile Optional<DiskHandOver> disks = Optional.empty();

  /** Completes when the cordoned directories differ from those of the last heartbeat. */
  private volatile CompletableFuture<?> cordonChange = CompletableFuture.completedFuture(null);

  /** Those of the last heartbeat. Only the timer's thread uses it. */
  private List<Uuid> cordonedIds = List.of();

  /** Guarded by this, like the following fields. Null while a heartbeat is in flight. */
  private Future<?> next;

  private boolean isStopped;
  private boolean isLost;
  private final LogInterval warnings = new LogInterval(WARNING_INTERVAL_MS);

  BrokerLifecycle(NodeContext context, ControllerChannel channel, MetadataFeed feed) {
    this.context = context;
    this.channel = channel;
    this.feed = feed;
    this.cordoned =
        new CordonedDirectories(new ConfigLookup(context.settings().explicit(), context.nodeId()));
    this.intervalMs = context.settings().number("broker.heartbeat.interval.ms");
    this.sessionMs = context.settings().number("broker.session.timeout.ms");
  }

  /**
   * Makes one attempt to register, and starts the heartbeats if it succeeds.
   *
   * @param previousEpoch the epoch at the last clean shutdown; -1 if records may have been lost
   */
  CompletableFuture<Errors> register(List<Uuid> directories, long previousEpoch) {
    BrokerRegistrationRequestData request =
        new BrokerRegistrationRequestData()
            .setBrokerId(context.nodeId())
            .setClusterId(context.clusterId())
            .setIncarnationId(incarnationId)
            .setRack(context.cluster().rack().orElse(null))
            .setLogDirs(directories.stream().sorted().toList())
            .setPreviousBrokerEpoch(previousEpoch);
    for (Endpoint endpoint : context.cluster().brokerEndpoints()) {
      request
          .listeners()
          .add(
              new BrokerRegistrationRequestData.Listener()
                  .setName(endpoint.listener())
                  .setHost(endpoint.host())
                  .setPort(endpoint.port())
                  .setSecurityProtocol(endpoint.securityProtocol().id));
    }
    context
        .host()
        .supportedFeatures()
        .forEach((name, range) ->
            request
                .features()
                .add(
                    new BrokerRegistrationRequestData.Feature()
                        .setName(name)
                        .setMinSupportedVersion(range.lowest())
                        .setMaxSupportedVersion(range.highest())));
    request
        .features()
        .add(
            new BrokerRegistrationRequestData.Feature()
                .setName(Features.REGISTRY)
                .setMaxSupportedVersion(Features.REGISTRY_LEVEL));
    return channel
        .send(new BrokerRegistrationRequest.Builder(request), Math.max(ATTEMPT_MS, sessionMs))
        .thenApply(response -> registered(((BrokerRegistrationResponse) response).data()));
  }

  private synchronized Errors registered(BrokerRegistrationResponseData response) {
    Errors error = Errors.forCode(response.errorCode());
    if (error == Errors.NONE) {
      epoch = response.brokerEpoch();
      lastResponseMs = nowMs();
      schedule(0);
    }
    return error;
  }

  void reportDisksWith(DiskHandOver handOver) {
    disks = Optional.of(handOver);
    handOver.start();
  }

  /** The listener gets {@link #silenceMs} after each failed heartbeat. It must not block. */
  void reportFailuresTo(LongConsumer listener) {
    failures = listener;
  }

  Optional<DiskHandOver> disks() {
    return disks;
  }

  private boolean staysOut() {
    return disks.filter(DiskHandOver::staysOut).isPresent();
  }

  /** -1 before the registration. */
  long epoch() {
    return epoch;
  }

  boolean isFenced() {
    return isFenced;
  }

  /** The time since the last heartbeat that a controller accepted. */
  long silenceMs() {
    return nowMs() - lastResponseMs;
  }

  boolean missesHeartbeats() {
    return silenceMs() > intervalMs + OVERDUE_MS;
  }

  Optional<String> whyNotReady() {
    if (wantsShutdown) {
      return Optional.of("The broker is shutting down.");
    }
    if (silenceMs() > sessionMs) {
      return Optional.of("The broker cannot reach the controller quorum.");
    }
    if (isFenced && staysOut()) {
      return Optional.of("The broker has handed over its partitions, because a disk has hung.");
    }
    return isFenced ? Optional.of("The controller has fenced the broker.") : Optional.empty();
  }

  long intervalMs() {
    return intervalMs;
  }

  /** Completes with the first heartbeat after which the broker is not fenced. */
  CompletableFuture<Void> unfenced() {
    return unfenced;
  }

  void askToUnfence() {
    wantsUnfence = true;
    hurry();
  }

  /** The future completes when other brokers lead all partitions that they can. */
  CompletableFuture<Void> askToShutDown() {
    wantsShutdown = true;
    hurry();
    return mayShutDown;
  }

  /** Every later heartbeat names this data directory as offline. */
  void reportOffline(Uuid directoryId) {
    offlineDirectories.add(directoryId);
    hurry();
  }

  synchronized void stop() {
    isStopped = true;
  }

  private synchronized void hurry() {
    if (next != null) {
      next.cancel(false);
      schedule(0);
    }
  }

  private synchronized void schedule(long delayMs) {
    // A tick saves a wake-up, but would change any other interval.
    next =
        delayMs % NodeContext.TICK_MS == 0
            ? context.atTickAfter(delayMs, this::beat)
            : context.after(delayMs, this::beat);
  }

  private void beat() {
    synchronized (this) {
      if (isStopped || next == null) {
        return;
      }
      next.cancel(false);
      next = null;
    }
    MetadataImage image = feed.current();
    BrokerHeartbeatRequestData request =
        new BrokerHeartbeatRequestData()
            .setBrokerId(context.nodeId())
            .setBrokerEpoch(epoch)
            .setCurrentMetadataOffset(image.offset())
            .setOfflineLogDirs(List.copyOf(offlineDirectories))
            .setWantFence(!wantsUnfence)
            .setWantShutDown(wantsShutdown);
    if (cordonChange.isDone()) {
      List<Uuid> ids = cordonedIn(image);
      cordonedIds = ids;
      cordonChange = feed.when(later -> !cordonedIn(later).equals(ids));
      CompletableFuture<?> unused = cordonChange.thenRun(this::hurry);
    }
    if (CordonedDirectories.areSupported(image)) {
      request.setCordonedLogDirs(cordonedIds);
    }
    Optional<Consumer<BrokerHeartbeatResponseData>> report =
        disks.map(handOver -> handOver.reportIn(request, !missesHeartbeats()));
    channel
        .send(new BrokerHeartbeatRequest.Builder(request), Math.max(ATTEMPT_MS, sessionMs / 2))
        .whenComplete((response, failure) -> {
          if (failure == null) {
            responded(((BrokerHeartbeatResponse) response).data(), report);
          } else {
            failed(failure.getMessage());
          }
        });
  }

  private List<Uuid> cordonedIn(MetadataImage image) {
    Map<Path, Uuid> ids = context.identity().directoryIds();
    return cordoned.among(ids.keySet(), image).stream().map(ids::get).toList();
  }

  private synchronized void responded(
      BrokerHeartbeatResponseData response,
      Optional<Consumer<BrokerHeartbeatResponseData>> report) {
    Errors error = Errors.forCode(response.errorCode());
    if (error == Errors.STALE_BROKER_EPOCH || error == Errors.BROKER_ID_NOT_REGISTERED) {
      context
          .host()
          .fail(
              "Broker %d is no longer registered: it was unregistered, another node has taken its node.id, or a controller that lost its disk has started a second quorum (see docs/operate/controllers.md#a-second-quorum)."
                  .formatted(context.nodeId()),
              null);
      return;
    }
    if (error != Errors.NONE) {
      failed("The controller responded with " + error + ".");
      return;
    }
    report.ifPresent(reporter -> reporter.accept(response));
    if (isLost) {
      isLost = false;
      LOG.info("Broker {} reaches the controller quorum again", context.nodeId());
    }
    if (response.isFenced() && !isFenced && !wantsShutdown && !staysOut()) {
      LOG.warn("The controller has fenced broker {}", context.nodeId());
    }
    lastResponseMs = nowMs();
    isFenced = response.isFenced();
    if (!isFenced) {
      unfenced.complete(null);
    }
    if (response.shouldShutDown()) {
      mayShutDown.complete(null);
    } else if (cordonChange.isDone()) {
      schedule(0);
    } else {
      schedule(
          wantsShutdown || (wantsUnfence && isFenced && !staysOut()) ? HURRIED_MS : intervalMs);
    }
  }

  private synchronized void failed(String problem) {
    if (!isLost) {
      warnings.dueAt(nowMs());
    }
    if (!isStopped && warnings.tryLog(nowMs())) {
      isLost = true;
      LOG.warn(
          "Broker {} cannot reach the controller quorum at {}. {}",
          context.nodeId(),
          context.cluster().quorumAddresses(),
          problem);
    }
    if (!isStopped) {
      failures.accept(silenceMs());
    }
    schedule(HURRIED_MS);
  }

  private long nowMs() {
    return context.time().hiResClockMs();
  }
}
