package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.PortProbe;
import io.tidelog.cluster.net.PortProbe.Port;
import java.io.Closeable;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.NotControllerException;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.ThreadUtils;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.BrokerRegistrationReply;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes registrations and heartbeats to the controller, and ends the session of a broker that has
 * crashed or shut down. Its partitions then get new leaders, and it can register again at once.
 */
final class BrokerSessions implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(BrokerSessions.class);

  /** The controller's thread learns of an election at about the same time as the loader's. */
  private static final long CLAIM_MS = 50;

  private final NodeContext context;
  private final QuorumController controller;
  private final ControllerImage image;
  private final Clock clock;
  private final LongSupplier ownBrokerEpoch;
  private final FailureDetector detector;
  private final HungBrokers hung;

  /** At most one thread for each broker. It drops probes after shutdown. */
  private final ExecutorService probes;

  BrokerSessions(
      NodeContext context,
      QuorumController controller,
      ControllerImage image,
      Clock clock,
      LongSupplier ownBrokerEpoch) {
    this.ownBrokerEpoch = ownBrokerEpoch;
    this.context = context;
    this.controller = controller;
    this.image = image;
    this.clock = clock;
    this.hung =
        new HungBrokers(
            context.time()::hiResClockMs, context.settings().number("broker.session.timeout.ms"));
    String name = context.settings().text("inter.broker.listener.name");
    String listener =
        (name == null || name.isEmpty()
                ? context.settings().text("security.inter.broker.protocol")
                : name)
            .toUpperCase(Locale.ROOT);
    PortProbe ports = new PortProbe(context.time()::hiResClockMs);
    probes =
        new ThreadPoolExecutor(
            0,
            Integer.MAX_VALUE,
            5,
            TimeUnit.SECONDS,
            new SynchronousQueue<>(),
            ThreadUtils.createThreadFactory(context.threadPrefix() + "probe-%d", true),
            new ThreadPoolExecutor.DiscardPolicy());
    detector =
        new FailureDetector(
            context.time()::hiResClockMs,
            context.settings().number("broker.session.timeout.ms"),
            broker -> CompletableFuture.supplyAsync(() -> probe(ports, broker, listener), probes),
            this::fence);
    image.onElection(() -> context.after(CLAIM_MS, this::check));
    context.atTickAfter(NodeContext.TICK_MS, this::tick);
  }

  private static Port probe(PortProbe ports, BrokerRegistration broker, String listener) {
    Set<String> names = broker.listeners().keySet();
    return broker
        .node(names.size() == 1 ? names.iterator().next() : listener)
        .map(ports::probe)
        .orElse(Port.UNKNOWN);
  }

  /** What must not wait for the next tick gets a check of its own. */
  private void tick() {
    if (!probes.isShutdown()) {
      long waitMs = check();
      if (waitMs < NodeContext.TICK_MS) {
        context.after(waitMs, this::check);
      }
      context.atTickAfter(NodeContext.TICK_MS, this::tick);
    }
  }

  private long check() {
    return detector.check(image.current().cluster().brokers(), controller.curClaimEpoch());
  }

  CompletableFuture<BrokerRegistrationReply> register(
      ControllerRequestContext origin, BrokerRegistrationRequestData request) {
    BrokerRegistration old = image.current().cluster().broker(request.brokerId());
    if (old != null
        && !old.incarnationId().equals(request.incarnationId())
        && !Collections.disjoint(old.directories(), request.logDirs())) {
      detector.restarted(old.id(), old.epoch());
      context.after(0, this::check);
    }
    return controller.registerBroker(origin, request);
  }

  CompletableFuture<BrokerHeartbeatResponseData> heartbeat(
      ControllerRequestContext origin, BrokerHeartbeatRequestData request) {
    detector.heard(request.brokerId(), request.brokerEpoch());
    return hung.heartbeat(request, this::write, decided -> process(origin, decided));
  }

  private CompletableFuture<?> write(
      Function<ControllerState, List<ApiMessageAndVersion>> records) {
    ControllerInternals internals = new ControllerInternals(controller);
    return internals.write("handOverPartitions", () -> records.apply(internals.state()));
  }

  private CompletableFuture<BrokerHeartbeatResponseData> process(
      ControllerRequestContext origin, BrokerHeartbeatRequestData request) {
    return controller
        .processBrokerHeartbeat(origin, request)
        .thenApply(reply -> {
          if (reply.shouldShutDown()) {
            endSession(request.brokerId(), request.brokerEpoch());
          }
          return new BrokerHeartbeatResponseData()
              .setIsCaughtUp(reply.isCaughtUp())
              .setIsFenced(reply.isFenced())
              .setShouldShutDown(reply.shouldShutDown());
        });
  }

  private void fence(BrokerRegistration broker) {
    if (broker.id() == context.nodeId() && broker.epoch() == ownBrokerEpoch.getAsLong()) {
      return; // This node is shutting down, and has closed its broker listeners first.
    }
    if (!broker.fenced()) {
      LOG.warn(
          "Fencing broker {}: its heartbeat is overdue and its port accepts no connection",
          broker.id());
    }
    endSession(broker.id(), broker.epoch());
  }

  /**
   * QuorumController has no call for this. A heartbeat can ask for fencing, but would also renew
   * the session, so this one is dated a session timeout ago.
   */
  private void endSession(int brokerId, long brokerEpoch) {
    BrokerHeartbeatRequestData last =
        new BrokerHeartbeatRequestData()
            .setBrokerId(brokerId)
            .setBrokerEpoch(brokerEpoch)
            .setWantFence(true)
            .setCordonedLogDirs(null);
    ControllerRequestContext origin =
        new ControllerRequestContext(
            new RequestHeaderData(), KafkaPrincipal.ANONYMOUS, OptionalLong.empty());
    try {
      clock.backdated(() -> controller.processBrokerHeartbeat(origin, last));
    } catch (NotControllerException e) {
      LOG.debug("The next active controller decides about broker {}", brokerId);
    }
  }

  @Override
  public void close() {
    probes.shutdown();
  }

  /** The controller's clock. It dates a heartbeat on the thread that passes it in. */
  static final class Clock implements Time {
    private final Time real;
    private final long sessionNs;
    private final ThreadLocal<Boolean> isBackdated = ThreadLocal.withInitial(() -> false);

    Clock(NodeContext context) {
      real = context.time();
      sessionNs =
          TimeUnit.MILLISECONDS.toNanos(context.settings().number("broker.session.timeout.ms") + 1);
    }

    void backdated(Runnable call) {
      isBackdated.set(true);
      try {
        call.run();
      } finally {
        isBackdated.remove();
      }
    }

    @Override
    public long nanoseconds() {
      return real.nanoseconds() - (isBackdated.get() ? sessionNs : 0);
    }

    @Override
    public long milliseconds() {
      return real.milliseconds();
    }

    @Override
    public void sleep(long millis) {
      real.sleep(millis);
    }

    @Override
    public void waitObject(Object monitor, Supplier<Boolean> condition, long deadlineMs)
        throws InterruptedException {
      real.waitObject(monitor, condition, deadlineMs);
    }
  }
}
