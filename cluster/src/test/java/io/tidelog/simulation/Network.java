package io.tidelog.simulation;

import io.tidelog.cluster.fetch.SimulatedFetcher;
import io.tidelog.cluster.net.Connector;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.Sender;
import io.tidelog.config.ClusterSettings;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SliceRecords;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * Carries serialized requests to the brokers' dispatchers and to the controller. As with TCP, a
 * lost message ends its connection, so the sender gets an error. The request may still arrive after
 * that, even from a process that has ended.
 */
final class Network {
  static final int CONTROLLER = 0;
  private static final long NEVER = 1L << 40;

  private static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 9092);

  final NetworkException disconnected = new NetworkException("The connection was closed.");
  private final TimeoutException timedOut = new TimeoutException("No response in time.");

  /** The controller is out of reach until then. */
  long controllerDownUntilMs;

  /** The first node cannot connect to the second. Connections in the other direction work. */
  record Link(int from, int to) {}

  final Set<Link> blocked = new LinkedHashSet<>();

  /** By broker: the one that clients reach at its address instead, or none. */
  final Map<Integer, OptionalInt> misrouted = new TreeMap<>();

  /** During the faults, some requests of these APIs arrive well after their connection broke. */
  Set<ApiKeys> held = Set.of();

  /** A flaw: a request seems to come on a connection that is accepted as it arrives. */
  boolean hidesAgeOfConnections;

  private final Simulation sim;
  private final Events events;
  private final Set<Call> dispatched = new LinkedHashSet<>();

  Network(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  /** One request and its response. */
  final class Call implements Responder {
    final BrokerProcess from;
    final int to;
    final ApiMessage request;

    /** Fails with one of Kafka's retriable exceptions. */
    final CompletableFuture<AbstractResponse> response = new CompletableFuture<>();

    boolean losesResponse;

    /** Whether it is lost, unless its broker has started it already. */
    boolean isDropped;

    private final RequestHeader header;
    private final ByteBuffer frame;
    private final Peer ownPeer = newPeer();

    /** Null if the request has a connection of its own. */
    private Connection connection;

    private Dispatcher dispatcher;
    private BrokerProcess server;
    private Request decoded;
    private Runnable onAbandon;
    private boolean hasResponded;

    private Call(BrokerProcess from, String clientId, int to, ApiMessage request, short version) {
      this.from = from;
      this.to = to;
      this.request = request;
      this.header = new RequestHeader(ApiKeys.forId(request.apiKey()), version, clientId, 0);
      this.frame = RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
    }

    /** The sender closes the connection. */
    void abandon(RuntimeException cause) {
      if (response.completeExceptionally(cause) && server != null) {
        server.loop.schedule(
            () -> {
              if (!hasResponded && onAbandon != null) {
                dispatched.remove(this);
                onAbandon.run();
              }
            },
            1);
      }
    }

    private void breakAfter(long delayMs) {
      events.after(from, delayMs, () -> abandon(disconnected)).needs(senderNeeds());
    }

    private Events.Needs senderNeeds() {
      return request instanceof BrokerHeartbeatRequestData
          ? Events.Needs.NOTHING
          : Events.Needs.WRITES;
    }

    void arrive() {
      if (to == CONTROLLER) {
        RequestHeader.parse(frame);
        ApiMessage body =
            AbstractRequest.parseRequest(
                    header.apiKey(), header.apiVersion(), new ByteBufferAccessor(frame))
                .request
                .data();
        reply(
            MessageUtil.toByteBufferAccessor(
                    sim.controller.handle(header.data(), body), header.apiVersion())
                .buffer());
        return;
      }
      Machine machine = sim.machine(to);
      dispatcher = machine.dispatcher;
      server = dispatcher == null ? null : machine.process;
      if (connection == null ? server == null : !connection.isServedBy(server)) {
        server = null;
        breakAfter(latencyMs());
        return;
      }
      dispatched.add(this);
      if (connection == null) {
        server.loop.execute(this::dispatch);
      } else {
        connection.arrived(this);
      }
    }

    boolean admitsNext() {
      return hasResponded || decoded.admitsNext();
    }

    private void released() {
      if (connection != null) {
        connection.resume();
      }
    }

    void dispatch() {
      if (isDropped) {
        return;
      }
      Peer peer =
          connection != null ? connection.peer : hidesAgeOfConnections ? newPeer() : ownPeer;
      try {
        decoded =
            new RequestDecoder(dispatcher.supportedApis())
                .decode(frame, peer, server.loop, this::released);
        dispatcher.dispatch(decoded, this);
      } catch (BadRequestException | RuntimeException e) {
        fail(e);
      }
    }

    @Override
    public void complete(ApiMessage body) {
      events.check(!hasResponded, "Broker %d responded twice to %s", to, header.apiKey());
      hasResponded = true;
      decoded.releaseBuffer();
      server.loop.execute(() -> write(body));
    }

    private void write(ApiMessage body) {
      dispatched.remove(this);
      if ((body instanceof FetchResponseData fetch && !load(fetch)) || !sim.workload.load(body)) {
        breakAfter(latencyMs());
        return;
      }
      sim.responding(this, body);
      reply(MessageUtil.toByteBufferAccessor(body, header.apiVersion()).buffer());
    }

    private void reply(ByteBuffer body) {
      if (losesResponse || isCut(from, to) || isLost()) {
        breakAfter(events.random.nextInt(500));
        return;
      }
      events
          .after(
              from,
              latencyMs(),
              () ->
                  response.complete(
                      AbstractResponse.parseResponse(
                          header.apiKey(), new ByteBufferAccessor(body), header.apiVersion())))
          .needs(senderNeeds());
    }

    @Override
    public void fail(Throwable cause) {
      Throwable error = Errors.maybeUnwrapException(cause);
      if (error instanceof ApiException) {
        complete(decoded.body().getErrorResponse(error).data());
      } else if (server.isAlive()) {
        events.fail("Broker " + to + " failed on " + header.apiKey() + ": " + error, error);
      }
    }

    @Override
    public void none() {
      throw new UnsupportedOperationException("Every simulated request expects a response");
    }

    @Override
    public void closeConnection() {
      hasResponded = true;
      breakAfter(latencyMs());
    }

    @Override
    public void mute(long millis) {}

    @Override
    public void whenAbandoned(Runnable action) {
      onAbandon = action;
    }
  }

  static Peer newPeer() {
    return new Peer("simulation", ADDRESS, ADDRESS, "PLAINTEXT");
  }

  /** Reads the file slices of a response, as sendfile would. Returns whether all came whole. */
  private static boolean load(FetchResponseData response) {
    boolean isWhole = true;
    for (FetchableTopicResponse topic : response.responses()) {
      for (PartitionData partition : topic.partitions()) {
        if (partition.records() instanceof SliceRecords slice) {
          ByteBuffer bytes = ByteBuffer.allocate(slice.sizeInBytes());
          try {
            isWhole &= slice.copyTo(bytes);
          } catch (IOException e) {
            isWhole = false;
          } finally {
            slice.release();
          }
          partition.setRecords(MemoryRecords.readableRecords(bytes.flip()));
        }
      }
    }
    return isWhole;
  }

  /**
   * Sends a request.
   *
   * @param from null for a client
   */
  Call send(BrokerProcess from, int to, ApiMessage request, short version, long timeoutMs) {
    return send(from, null, to, request, version, timeoutMs);
  }

  Call send(
      BrokerProcess from,
      Connection connection,
      int to,
      ApiMessage request,
      short version,
      long timeoutMs) {
    String clientId =
        from == null ? "simulation" : ClusterSettings.CLIENT_ID_PREFIX + from.machine.id;
    return send(from, clientId, connection, to, request, version, timeoutMs);
  }

  Call send(
      BrokerProcess from,
      String clientId,
      Connection connection,
      int address,
      ApiMessage request,
      short version,
      long timeoutMs) {
    OptionalInt own = OptionalInt.of(address);
    OptionalInt reached = from == null ? misrouted.getOrDefault(address, own) : own;
    int to = reached.orElse(address);
    Call call = new Call(from, clientId, to, sim.flaw.onRequest(from, request), version);
    call.connection = connection;
    if (from != null && !from.isAlive()) {
      return call;
    }
    events.after(from, timeoutMs, () -> call.abandon(timedOut)).needs(call.senderNeeds());
    long delayMs;
    if (reached.isEmpty() || isCut(from, to)) {
      call.breakAfter(events.random.nextInt(500));
      delayMs = NEVER;
    } else if (held.contains(call.header.apiKey()) && events.fault(50)) {
      events.count("held request");
      call.breakAfter(1);
      delayMs = events.random.nextInt(100, 600);
    } else if (isLost()) {
      events.count("lost request");
      call.breakAfter(events.random.nextInt(500));
      delayMs = events.percent(50) ? events.random.nextInt(1500) : NEVER;
    } else {
      delayMs =
          latencyMs()
              + sim.faults.delayOf(call)
              + sim.flaw.delayMs(request)
              + sim.hangs.delayMs(request);
    }
    if (connection != null) {
      delayMs = Math.max(delayMs, connection.lastArrivalMs - events.nowMs());
      connection.lastArrivalMs = events.nowMs() + delayMs;
    }
    if (delayMs < NEVER / 2) {
      events.after(delayMs, call::arrive);
    }
    return call;
  }

  private boolean isLost() {
    return sim.scenario.has(Fault.LOST_MESSAGES) && events.fault(2);
  }

  private boolean isCut(BrokerProcess from, int to) {
    long untilMs = to == CONTROLLER ? controllerDownUntilMs : sim.machine(to).isolatedUntilMs;
    // Clients reach an isolated broker, which may still take itself for a leader.
    return from != null
        && (events.nowMs() < Math.max(untilMs, from.machine.isolatedUntilMs)
            || (!blocked.isEmpty() && blocked.contains(new Link(from.machine.id, to))));
  }

  long latencyMs() {
    return sim.scenario.has(Fault.LATE_MESSAGES) && events.fault(1)
        ? events.random.nextLong(100, 1500)
        : events.random.nextLong(1, 10);
  }

  /** Breaks the connections to a process that has ended. */
  void ended(BrokerProcess process) {
    for (Call call : List.copyOf(dispatched)) {
      if (call.server == process) {
        dispatched.remove(call);
        call.breakAfter(events.random.nextInt(200));
      }
    }
  }

  Adapter adapterOf(BrokerProcess process) {
    return new Adapter(process);
  }

  /** The network as one broker sees it. */
  final class Adapter implements Connector, SimulatedFetcher.Host {
    private final BrokerProcess process;

    private Adapter(BrokerProcess process) {
      this.process = process;
    }

    @Override
    public Sender toControllers(NodeContext context, String name) {
      return new SimSender(process);
    }

    @Override
    public Sender toBrokers(NodeContext context, String name) {
      return new SimSender(process);
    }

    @Override
    public Runnable call(
        Node leader, ApiMessage request, short version, long timeoutMs, Consumer<ApiMessage> then) {
      Call call = send(process, leader.id(), request, version, timeoutMs);
      CompletableFuture<?> unused =
          call.response.whenComplete((response, failure) ->
              events.after(
                  process, 0, () -> then.accept(failure == null ? response.data() : null)));
      return () -> call.abandon(disconnected);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      events.after(process, delayMs, work);
    }
  }

  private final class SimSender implements Sender {
    private final BrokerProcess process;
    private final List<Call> calls = new ArrayList<>();
    private boolean isClosed;

    SimSender(BrokerProcess process) {
      this.process = process;
    }

    @Override
    public CompletableFuture<AbstractResponse> send(
        Node node, AbstractRequest.Builder<?> request, long timeoutMs) {
      if (isClosed) {
        return CompletableFuture.failedFuture(disconnected);
      }
      short version =
          (short) Math.min(request.latestAllowedVersion(), request.apiKey().latestVersion(false));
      Call call =
          Network.this.send(process, node.id(), request.build(version).data(), version, timeoutMs);
      calls.removeIf(earlier -> earlier.response.isDone());
      calls.add(call);
      return call.response;
    }

    @Override
    public void disconnect(Node node) {
      List.copyOf(calls).stream()
          .filter(call -> call.to == node.id())
          .forEach(call -> call.abandon(disconnected));
    }

    @Override
    public void close() {
      isClosed = true;
      List.copyOf(calls).forEach(call -> call.abandon(disconnected));
    }
  }
}
