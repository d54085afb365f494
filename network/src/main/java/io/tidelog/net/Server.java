package io.tidelog.net;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.EventLoop;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A listener. From {@link #start} until {@link #close} it runs one thread per event loop. */
public final class Server implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(Server.class);

  private final ServerSocketChannel channel;
  private final InetSocketAddress address;
  private final LoopGroup group;
  private final NetSettings settings;
  private final ConnectionGate gate;
  private final Acceptor acceptor;

  private Server(
      ServerSocketChannel channel, NetSettings settings, LoopGroup group, ConnectionGate gate)
      throws IOException {
    this.channel = channel;
    this.address = (InetSocketAddress) channel.getLocalAddress();
    this.settings = settings;
    this.group = group;
    this.gate = gate;
    this.acceptor = new Acceptor(settings, channel, group, gate);
  }

  /**
   * Listens and serves.
   *
   * @param nanoClock nanoseconds from an arbitrary origin, as {@link System#nanoTime}
   * @param gate is closed with the server
   * @throws ListenException if the address cannot be listened on
   */
  public static Server start(
      NetSettings settings,
      Dispatcher dispatcher,
      NetEvents events,
      LongSupplier nanoClock,
      ConnectionGate gate)
      throws IOException {
    ServerSocketChannel channel = bind(settings);
    try {
      LoopGroup group =
          LoopGroup.open(
              Service.of(dispatcher, settings, events, nanoClock), settings.loops(), nanoClock);
      Server server = new Server(channel, settings, group, gate);
      server.acceptor.open();
      gate.whenSlotFrees(server.acceptor::slotFreed);
      group.start();
      return server;
    } catch (IOException e) {
      channel.close();
      throw e;
    }
  }

  /** Where this server listens, with the port that it got if it asked for 0. */
  public InetSocketAddress address() {
    return address;
  }

  EventLoop firstLoop() {
    return group.first();
  }

  /**
   * Changes the number of loops that get new connections. Open connections stay on their loops. If
   * the system cannot start all loops, those that have started are used.
   */
  public void resize(int loops) {
    try {
      group.resize(loops);
    } catch (IOException | OutOfMemoryError e) {
      LOG.error(
          "Listener {} has {} of {} network threads: {}. Lower num.network.threads",
          settings.listenerName(),
          group.size(),
          loops,
          e.toString());
    }
  }

  /**
   * Closes the connections of consumers and idempotent producers when their responses in progress
   * are sent. Other clients could lose or duplicate records, so they stay connected.
   */
  public void drainRetrying() {
    group.drainRetrying();
  }

  /**
   * Ends the connections whose user or token has been deleted. Any thread may call this, and it
   * waits for no loop.
   */
  public void endRevokedLogins() {
    group.endRevokedLogins();
  }

  /** Connections that are open now. */
  public int openConnections() {
    return group.openConnections();
  }

  /** Closes the open connections without sending their responses, and keeps listening. */
  public CompletableFuture<Void> closeConnections() {
    return group.closeConnections();
  }

  /**
   * Stops accepting, reading and writing, until the given future completes or the server is closed.
   * All sockets stay open.
   *
   * @return completes when every loop has stopped
   */
  public CompletableFuture<Void> suspendUntil(CompletableFuture<Void> resumed) {
    return group.suspendUntil(resumed);
  }

  /**
   * Disconnects the clients whose requests have waited so long, and all clients of a loop that is
   * blocked. Any thread may call this, and it waits for no loop.
   */
  public void disconnectWaiting(long waitedMs) {
    group.disconnectWaiting(waitedMs);
  }

  /** Bytes in receive buffers that are in use now. */
  public long receiveMemoryUsedBytes() {
    return group.service().pool().usedBytes();
  }

  /** The capacity for receive buffers. */
  public long receiveMemoryLimitBytes() {
    return group.service().limits().receiveMemoryBytes();
  }

  /**
   * Stops listening and reading, sends the responses that complete within the drain time, and ends
   * its threads. Waits for that, unless it is called on one of them.
   */
  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      LOG.warn("Failed to close the listener on {}", address, e);
    }
    group.close();
    acceptor.close();
    gate.close();
  }

  /**
   * Whether it could listen now: asked before anything is done that should not be done in vain.
   *
   * @throws ListenException if the address cannot be listened on
   */
  public static void requireFree(NetSettings settings) throws IOException {
    requireResolved(settings);
    // It does not listen: a client that came just now would be accepted, and then reset.
    try (SocketChannel probe = SocketChannel.open()) {
      probe.setOption(StandardSocketOptions.SO_REUSEADDR, true).bind(settings.listen());
    } catch (IOException e) {
      throw ListenException.of(settings.listen(), e);
    }
  }

  private static void requireResolved(NetSettings settings) throws ListenException {
    if (settings.listen().isUnresolved()) {
      throw ListenException.unknownHost(settings.listen());
    }
  }

  private static ServerSocketChannel bind(NetSettings settings) throws IOException {
    requireResolved(settings);
    ServerSocketChannel channel = ServerSocketChannel.open();
    try {
      channel.configureBlocking(false);
      channel.setOption(StandardSocketOptions.SO_REUSEADDR, true);
      if (settings.sockets().receiveBufferBytes() != SocketTuning.SYSTEM_DEFAULT) {
        channel.setOption(StandardSocketOptions.SO_RCVBUF, settings.sockets().receiveBufferBytes());
      }
      return channel.bind(settings.listen(), settings.sockets().backlog());
    } catch (IOException e) {
      channel.close();
      throw ListenException.of(settings.listen(), e);
    }
  }
}
