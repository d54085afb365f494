package io.tidelog.cluster.net;

import java.net.UnknownHostException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.fault.FaultHandler;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends requests to other nodes on one thread, in order for each node. It replaces Kafka's
 * InterBrokerSendThread, which ends the JVM after an unexpected exception. Thread-safe.
 *
 * <p>While that thread waits, a caller writes its request itself if the connection is ready.
 */
public final class RequestSender implements Sender {
  private static final Logger LOG = LoggerFactory.getLogger(RequestSender.class);
  private static final long IDLE_POLL_MS = 60_000;
  private static final long MIN_POLL_MS = 10;

  private final String name;
  private final Supplier<Client> clients;
  private final HostResolver names;
  private final Time time;
  private final FaultHandler faults;

  /** Work for the thread. Guarded by this, like the next three fields. */
  private List<Consumer<NetworkClient>> inbox = new ArrayList<>();

  private Client client;
  private Thread thread;
  private boolean isClosed;

  /** By node id. Like the next two fields, it is for whoever has the selector. */
  private final Map<Integer, Deque<Call>> unsent = new HashMap<>();

  private final Map<Integer, Link> links = new HashMap<>();

  /** Of the last request. A thread that wakes by then need not be told of the next one's. */
  private long lastDeadlineMs;

  /** With the time at which each one fails. */
  private final Map<Call, Long> unanswered = new ConcurrentHashMap<>();

  /**
   * A client, and the selector that it uses.
   *
   * @param attemptMs the longest wait for a response, from when the request is written. Time in the
   *     queue does not count, so that a busy peer does not get a request twice.
   */
  public record Client(NetworkClient network, SharedSelector selector, int attemptMs) {}

  private record Call(
      Node node,
      AbstractRequest.Builder<?> request,
      long deadlineMs,
      boolean mayReconnect,
      CompletableFuture<AbstractResponse> response) {}

  /**
   * @param name of the thread, which the first request starts
   * @param faults gets an exception that ends the thread
   */
  public RequestSender(String name, Supplier<Client> clients, Time time, FaultHandler faults) {
    this(name, clients, HostNames.SYSTEM, time, faults);
  }

  RequestSender(
      String name, Supplier<Client> clients, HostResolver names, Time time, FaultHandler faults) {
    this.name = name;
    this.clients = clients;
    this.names = names;
    this.time = time;
    this.faults = faults;
  }

  @Override
  public CompletableFuture<AbstractResponse> send(
      Node node, AbstractRequest.Builder<?> request, long timeoutMs) {
    return send(node, request, timeoutMs, true);
  }

  /**
   * Sends a request.
   *
   * @param mayReconnect false to fail if the last connection has closed, because another process
   *     may have the address by now
   */
  public CompletableFuture<AbstractResponse> send(
      Node node, AbstractRequest.Builder<?> request, long timeoutMs, boolean mayReconnect) {
    Call call =
        new Call(
            node,
            request,
            time.hiResClockMs() + timeoutMs,
            mayReconnect,
            new CompletableFuture<>());
    synchronized (this) {
      if (isClosed) {
        return CompletableFuture.failedFuture(closed());
      }
      if (thread == null) {
        try {
          client = clients.get();
        } catch (RuntimeException e) {
          return CompletableFuture.failedFuture(
              new NetworkException("Cannot create a client: " + e.getMessage(), e));
        }
        Client created = client;
        thread = new Thread(() -> run(created), name);
        thread.setDaemon(true);
        thread.start();
      }
      unanswered.put(call, call.deadlineMs());
      if (inbox.isEmpty() && client.selector().tryBorrow()) {
        try {
          if (!sendDirectly(client, call) || lastDeadlineMs < client.selector().wakesAtMs()) {
            client.network().wakeup();
          }
        } finally {
          client.selector().giveBack();
        }
      } else {
        post(network -> enqueue(call));
      }
    }
    return call.response();
  }

  /** Returns whether a response will wake the thread. It completes no earlier caller's future. */
  private boolean sendDirectly(Client borrowed, Call call) {
    NetworkClient network = borrowed.network();
    Node node = call.node();
    long remainingMs = call.deadlineMs() - time.hiResClockMs();
    if (unsent.containsKey(node.id()) || remainingMs <= 0 || !isReady(network, node)) {
      enqueue(call);
      return network.hasInFlightRequests(node.idString());
    }
    return transmit(borrowed, call, remainingMs);
  }

  private boolean isReady(NetworkClient network, Node node) {
    return network.isReady(node, time.milliseconds()) && !linkTo(node).isIdle();
  }

  private Link linkTo(Node node) {
    return links.computeIfAbsent(node.id(), id -> new Link(names, time::hiResClockMs));
  }

  private void enqueue(Call call) {
    lastDeadlineMs = call.deadlineMs();
    unsent.computeIfAbsent(call.node().id(), id -> new ArrayDeque<>()).add(call);
  }

  @Override
  public void disconnect(Node node) {
    post(network -> network.disconnect(node.idString()));
  }

  private synchronized void post(Consumer<NetworkClient> work) {
    if (thread != null && !isClosed) {
      inbox.add(work);
      if (!thread.equals(Thread.currentThread())) {
        client.network().wakeup();
      }
    }
  }

  /** Null after {@link #close}. */
  private synchronized List<Consumer<NetworkClient>> takeInbox() {
    List<Consumer<NetworkClient>> work = inbox;
    inbox = new ArrayList<>();
    return isClosed ? null : work;
  }

  private synchronized boolean hasMail() {
    return !inbox.isEmpty();
  }

  private void run(Client own) {
    NetworkClient network = own.network();
    try {
      for (List<Consumer<NetworkClient>> work = takeInbox(); work != null; work = takeInbox()) {
        work.forEach(each -> each.accept(network));
        long waitMs = IDLE_POLL_MS;
        for (Iterator<Deque<Call>> all = unsent.values().iterator(); all.hasNext(); ) {
          Deque<Call> calls = all.next();
          waitMs = Math.min(waitMs, sendReady(own, calls));
          if (calls.isEmpty()) {
            all.remove();
          }
        }
        poll(network, hasMail() ? 0 : Math.min(waitMs, untilDeadlineMs()));
      }
    } catch (RuntimeException | Error e) {
      faults.handleFault("Thread " + name + " failed", e);
    } finally {
      synchronized (this) {
        isClosed = true;
      }
      Utils.closeQuietly(network, name);
      List.copyOf(unanswered.keySet()).forEach(call -> fail(call, closed()));
    }
  }

  /** Kafka's client finds a timeout only at the end of a poll, and only after it has passed. */
  private long untilDeadlineMs() {
    long nowMs = time.hiResClockMs();
    long waitMs = lastDeadlineMs > nowMs ? lastDeadlineMs - nowMs : IDLE_POLL_MS;
    for (long deadlineMs : unanswered.values()) {
      waitMs = Math.min(waitMs, Math.max(MIN_POLL_MS, deadlineMs - nowMs));
    }
    return waitMs;
  }

  /** Kafka's client throws if a peer sends a malformed response. Only the requests fail then. */
  private void poll(NetworkClient network, long waitMs) {
    try {
      network.poll(waitMs, time.milliseconds());
    } catch (RuntimeException e) {
      LOG.warn("{} closes its connections after an invalid response: {}", name, e.toString());
      for (Call call : List.copyOf(unanswered.keySet())) {
        network.disconnect(call.node().idString());
        fail(call, new NetworkException("A response was invalid.", e));
      }
    }
  }

  /** Returns how long the thread may sleep. */
  private long sendReady(Client own, Deque<Call> calls) {
    NetworkClient network = own.network();
    long nowMs = time.milliseconds();
    long elapsedMs = time.hiResClockMs();
    long waitMs = IDLE_POLL_MS;
    for (Iterator<Call> all = calls.iterator(); all.hasNext(); ) {
      Call call = all.next();
      Node node = call.node();
      long remainingMs = call.deadlineMs() - elapsedMs;
      if (call.response().isDone() || remainingMs <= 0) {
        fail(call, new TimeoutException("No response from " + addressOf(node) + " in time."));
      } else if (isReady(network, node)) {
        transmit(own, call, remainingMs);
      } else if (network.hasInFlightRequests(node.idString()) || connectOrFail(own, call)) {
        waitMs = Math.min(waitMs, Math.max(MIN_POLL_MS, network.pollDelayMs(node, nowMs)));
        continue;
      }
      all.remove();
    }
    return waitMs;
  }

  /** Returns whether a connection is on its way. Otherwise the call has failed. */
  private boolean connectOrFail(Client own, Call call) {
    NetworkClient network = own.network();
    Node node = call.node();
    Link link = linkTo(node);
    if (!call.mayReconnect() && (network.connectionFailed(node) || link.isIdle())) {
      fail(call, closed(node));
      return false;
    }
    try {
      if (link.isIdle() || network.connectionDelay(node, time.milliseconds()) == 0) {
        connect(own, node, link);
      }
      while (network.connectionFailed(node)
          && network.authenticationException(node) == null
          && link.hasOtherAddress()) {
        connect(own, node, link);
      }
    } catch (UnknownHostException e) {
      fail(call, unreachable(node, ": the name does not resolve."));
      return false;
    }
    if (network.connectionFailed(node)) {
      AuthenticationException rejection = network.authenticationException(node);
      fail(call, rejection != null ? rejection : unreachable(node, "."));
      return false;
    }
    return true;
  }

  private void connect(Client own, Node node, Link link) throws UnknownHostException {
    own.selector().connectNextTo(link.nextAddress(node));
    long nowMs = time.milliseconds();
    if (own.network().connectionDelay(node, nowMs) > 0) {
      own.network().close(node.idString()); // An idle connection, or the backoff after a failure.
    }
    own.network().ready(node, nowMs);
  }

  private static NetworkException unreachable(Node node, String ending) {
    return new NetworkException("Cannot connect to " + addressOf(node) + ending);
  }

  /** Returns whether the whole request is written. */
  private boolean transmit(Client own, Call call, long remainingMs) {
    NetworkClient network = own.network();
    long nowMs = time.milliseconds();
    int timeoutMs = (int) Math.min(remainingMs, own.attemptMs());
    lastDeadlineMs = time.hiResClockMs() + timeoutMs;
    unanswered.replace(call, lastDeadlineMs);
    linkTo(call.node()).used();
    try {
      network.send(
          network.newClientRequest(
              call.node().idString(),
              call.request(),
              nowMs,
              true,
              timeoutMs,
              response -> complete(call, response)),
          nowMs);
    } catch (RuntimeException unwritable) {
      fail(
          call,
          new InvalidRequestException(
              "The request cannot be written: " + unwritable.getMessage(), unwritable));
      return false;
    }
    return own.selector().tryWrite(call.node().idString());
  }

  private void complete(Call call, ClientResponse response) {
    if (response.authenticationException() != null) {
      fail(call, response.authenticationException());
    } else if (response.versionMismatch() != null) {
      fail(call, response.versionMismatch());
    } else if (response.wasTimedOut()) {
      fail(call, new TimeoutException("No response from " + addressOf(call.node()) + " in time."));
    } else if (response.wasDisconnected()) {
      fail(call, closed(call.node()));
    } else {
      unanswered.remove(call);
      call.response().complete(response.responseBody());
    }
  }

  private static NetworkException closed(Node node) {
    return new NetworkException("The connection to " + addressOf(node) + " was closed.");
  }

  private void fail(Call call, RuntimeException cause) {
    unanswered.remove(call);
    call.response().completeExceptionally(cause);
  }

  private static NetworkException closed() {
    return new NetworkException("This node is shutting down.");
  }

  /** HOST:PORT, for messages. */
  public static String addressOf(Node node) {
    return Utils.formatAddress(node.host(), node.port());
  }

  /** Fails the requests that have no response yet, and waits for the thread. */
  @Override
  public void close() {
    Thread running;
    synchronized (this) {
      running = thread;
      if (running != null && !isClosed) {
        client.network().wakeup();
      }
      isClosed = true;
    }
    if (running != null) {
      Threads.join(running);
    }
  }
}
