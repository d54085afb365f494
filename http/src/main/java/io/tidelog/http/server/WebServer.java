package io.tidelog.http.server;

import io.tidelog.http.HttpException;
import io.tidelog.net.Account;
import io.tidelog.net.ConnectionGate;
import io.tidelog.net.ListenException;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.quota.ConnectionQuotas;
import java.io.Closeable;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.LongSupplier;
import javax.net.ssl.SSLEngine;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one site on one address. One thread accepts connections through the node's gate and
 * watches the idle ones. A request runs on a worker.
 */
public final class WebServer implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(WebServer.class);

  static final long IDLE_TIMEOUT_S = 30;

  private static final int BACKLOG = 1024;
  private static final long TICK_MS = 1000;

  /** Few, so that a new connection is read before a flood can push it out. */
  private static final int ACCEPTS_PER_ROUND = 8;

  private final String name;
  private final ServerSocketChannel listener;
  private final Selector selector;
  private final SelectionKey accepting;
  private final ConnectionGate gate;
  private final Function<Peer, SSLEngine> tls;
  private final Site site;
  private final PeerFaults faults;
  private final Workers workers = new Workers(this::drop);
  private final Wire.Server shared;
  private final Semaphore memory = new Semaphore(Exchange.MEMORY_BYTES);
  private final Set<Wire> open = ConcurrentHashMap.newKeySet();
  private final Queue<Wire> closing = new ConcurrentLinkedQueue<>();
  private final Thread thread = new Thread(this::run, "tidelog-http-selector");
  private volatile boolean waitsForSlot;
  private volatile boolean isClosed;

  /** Until the next tick. It belongs to the selector's thread. */
  private boolean hasAcceptFailed;

  /**
   * Where and how a server listens.
   *
   * @param name its name among the node's listeners
   * @param tls creates the engine of a connection; null for plain HTTP
   */
  public record Endpoint(String name, InetSocketAddress address, Function<Peer, SSLEngine> tls) {
    /** The URL without a path, given the port that was bound. */
    public String url(int port) {
      String host =
          address.getAddress().isAnyLocalAddress() ? "localhost" : address.getHostString();
      return (tls == null ? "http://" : "https://")
          + (host.indexOf(':') < 0 ? host : "[" + host + "]")
          + ":"
          + port;
    }
  }

  private WebServer(
      Endpoint endpoint,
      ServerSocketChannel listener,
      ConnectionQuotas connections,
      Site site,
      LongSupplier nanoTime)
      throws IOException {
    this.name = endpoint.name;
    this.tls = endpoint.tls;
    this.listener = listener;
    this.site = site;
    this.faults = new PeerFaults(LOG::warn, nanoTime);
    this.shared = new Wire.Server(workers, nanoTime, this::closed);
    this.selector = Selector.open();
    this.accepting = listener.register(selector, 0);
    this.gate = connections.gate(name, ConnectionQuotas.Kind.HTTP);
  }

  /** Listens and serves. */
  public static WebServer start(
      Endpoint endpoint, ConnectionQuotas connections, Site site, LongSupplier nanoTime)
      throws ListenException {
    ServerSocketChannel listener = null;
    try {
      listener = ServerSocketChannel.open();
      listener.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      listener.bind(endpoint.address, BACKLOG).configureBlocking(false);
      WebServer server = new WebServer(endpoint, listener, connections, site, nanoTime);
      server.gate.whenSlotFrees(server::slotFreed);
      server.thread.setDaemon(true);
      server.thread.start();
      return server;
    } catch (IOException e) {
      closeQuietly(listener);
      throw ListenException.of(endpoint.address, e);
    }
  }

  private void run() {
    long tickNanos = System.nanoTime();
    try {
      while (!isClosed) {
        try {
          if (System.nanoTime() - tickNanos >= 0) {
            tickNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(TICK_MS);
            hasAcceptFailed = false;
            closeOverdue();
          }
          select();
        } catch (IOException | RuntimeException | Error e) {
          LOG.error("The {} address continues after an internal error", name, e);
          selector.selectedKeys().clear();
          LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TICK_MS));
        }
      }
    } finally {
      List<Wire> left = List.copyOf(open);
      left.forEach(Wire::close);
      closeQuietly(listener);
      closeQuietly(selector);
      left.forEach(Wire::closeAccount);
      gate.close();
    }
  }

  private void select() throws IOException {
    // A closed socket keeps its descriptor until the next selection.
    int ended = closing.size();
    waitsForSlot = true;
    waitsForSlot = !gate.hasSlot();
    accepting.interestOps(waitsForSlot || hasAcceptFailed ? 0 : SelectionKey.OP_ACCEPT);
    if (ended == 0) {
      selector.select(TICK_MS);
    } else {
      selector.selectNow();
    }
    for (; ended > 0; ended--) {
      Wire wire = closing.remove();
      open.remove(wire);
      wire.closeAccount();
    }
    boolean hasNewcomers = selector.selectedKeys().remove(accepting);
    for (SelectionKey key : selector.selectedKeys()) {
      Connection connection = (Connection) key.attachment();
      if (connection.wire().selected()) {
        serveLater(connection);
      }
    }
    selector.selectedKeys().clear();
    if (hasNewcomers) {
      accept();
    }
  }

  private void accept() {
    try {
      for (int i = 0; i < ACCEPTS_PER_ROUND && gate.hasSlot(); i++) {
        SocketChannel channel = listener.accept();
        if (channel == null) {
          return;
        }
        admit(channel);
      }
    } catch (IOException e) {
      hasAcceptFailed = true;
      InetSocketAddress own = (InetSocketAddress) listener.socket().getLocalSocketAddress();
      faults.log(
          new Peer(name, own, own, name),
          "accept",
          () -> "The " + name + " address cannot accept a connection: " + e.getMessage());
    }
  }

  private void admit(SocketChannel channel) {
    Peer peer;
    SelectionKey key;
    try {
      InetSocketAddress remote = (InetSocketAddress) channel.getRemoteAddress();
      peer =
          new Peer(
              name + "-" + remote, (InetSocketAddress) channel.getLocalAddress(), remote, name);
      channel.setOption(StandardSocketOptions.TCP_NODELAY, true).configureBlocking(false);
      key = channel.register(selector, 0);
    } catch (IOException alreadyGone) {
      closeQuietly(channel);
      return;
    }
    Account account = gate.admit(peer).account();
    if (account == null) {
      closeQuietly(channel);
      return;
    }
    Wire wire = new Wire(key, account, shared);
    key.attach(new Connection(wire, tls));
    open.add(wire);
    account.whenEvicted(wire::close);
    wire.idle(IDLE_TIMEOUT_S);
  }

  private void serveLater(Connection connection) {
    workers.execute(connection.wire(), () -> serve(connection));
  }

  /** Serves one request. A pipelined one queues again, so that no client keeps a thread. */
  private void serve(Connection connection) {
    Wire wire = connection.wire();
    try {
      if (!exchange(connection)) {
        wire.close();
      } else if (connection.releaseIfIdle()) {
        wire.idle(IDLE_TIMEOUT_S);
      } else {
        serveLater(connection);
      }
    } catch (IOException lostClient) {
      wire.close();
    } catch (RuntimeException | Error e) {
      wire.close();
      faults.log(wire.peer(), "failure", () -> "Serving " + wire.peer() + " failed: " + e);
    }
  }

  /** Returns whether the connection stays open. */
  private boolean exchange(Connection connection) throws IOException {
    connection.begin();
    RequestHead head = RequestHead.INVALID;
    HttpException malformed = null;
    try {
      head = RequestHead.read(connection);
    } catch (HttpException e) {
      malformed = e;
    }
    Exchange exchange = new Exchange(connection, head, memory);
    try (exchange) {
      if (malformed == null) {
        site.serve(exchange);
      } else {
        exchange.send(malformed.reply());
      }
    }
    if (!exchange.keepsAlive()) {
      connection.shutDown(exchange.hasUnreadInput());
    }
    return exchange.keepsAlive();
  }

  private void drop(Wire slowest) {
    slowest.close();
    faults.log(
        slowest.peer(),
        "threads",
        () ->
            "Closed the connection from %s, which had stalled longest: all %d threads of the %s address are busy"
                .formatted(slowest.peer(), Workers.MAX_THREADS, name));
  }

  private void closed(Wire wire) {
    closing.add(wire);
    selector.wakeup();
  }

  private void slotFreed() {
    if (waitsForSlot) {
      selector.wakeup();
    }
  }

  /** Closes the connections whose time is up. */
  void closeOverdue() {
    open.stream().filter(Wire::hasTimedOut).forEach(Wire::close);
  }

  public int port() {
    return listener.socket().getLocalPort();
  }

  Workers workers() {
    return workers;
  }

  static void closeQuietly(Closeable resource) {
    try {
      if (resource != null) {
        resource.close();
      }
    } catch (IOException e) {
      LOG.debug("Closing a socket failed", e);
    }
  }

  /** When this returns, the port is free. */
  @Override
  public void close() {
    isClosed = true;
    selector.wakeup();
    try {
      thread.join();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    workers.close();
  }
}
