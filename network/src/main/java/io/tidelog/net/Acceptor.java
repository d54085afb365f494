package io.tidelog.net;

import io.tidelog.protocol.Peer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Accepts connections on the first loop, asks the {@link ConnectionGate} about each, and spreads
 * the admitted ones over all loops. Only the first loop calls it, unless a method says otherwise.
 */
final class Acceptor implements Loop.Selectable {
  private static final Logger LOG = LoggerFactory.getLogger(Acceptor.class);

  /** How long to wait when the system cannot accept, most often for want of file descriptors. */
  private static final long RETRY_MS = 1_000;

  /** A flood of new connections must not keep this loop from its own. */
  private static final int ACCEPTS_PER_TURN = 64;

  private final NetSettings settings;
  private final ServerSocketChannel channel;
  private final LoopGroup group;
  private final ConnectionGate gate;
  private final Set<SocketChannel> delayedRejections = ConcurrentHashMap.newKeySet();
  private SelectionKey key;
  private boolean isPaused;
  private volatile boolean isFull;
  private boolean awaitsRecheck;
  private long accepted;

  Acceptor(
      NetSettings settings, ServerSocketChannel channel, LoopGroup group, ConnectionGate gate) {
    this.settings = settings;
    this.channel = channel;
    this.group = group;
    this.gate = gate;
  }

  /** Starts to accept. */
  void open() throws IOException {
    key = channel.register(group.first().selector(), SelectionKey.OP_ACCEPT, this);
  }

  @Override
  public void selected() {
    for (int count = 0; gate.hasSlot(); count++) {
      if (count == ACCEPTS_PER_TURN) {
        return;
      }
      SocketChannel client;
      try {
        client = channel.accept();
      } catch (ClosedChannelException e) {
        return;
      } catch (IOException e) {
        LOG.error("Cannot accept connections: {}. Retrying in {} ms", e.getMessage(), RETRY_MS);
        pauseFor(RETRY_MS);
        return;
      }
      if (client == null) {
        return;
      }
      ConnectionGate.Verdict verdict = gate.admit(peer(client));
      if (!verdict.isAdmitted()) {
        reject(client, verdict.delayMs());
        return; // A client that reconnects at once must not keep this loop from its connections.
      }
      welcome(client, verdict.account());
      if (verdict.delayMs() > 0) {
        pauseFor(verdict.delayMs());
        return;
      }
    }
    gate.reportFull();
    isFull = true;
    pause();
    recheck(); // one may have closed in between
  }

  @Override
  public void failed(Throwable cause) {
    LOG.error("Failed to accept a connection; the listener continues", cause);
  }

  /** Closes the connections that wait for their rejection. Call it after the loops have ended. */
  void close() {
    delayedRejections.forEach(Acceptor::close);
  }

  /** Any thread may call this. */
  void slotFreed() {
    if (isFull) {
      try {
        group.first().execute(this::resume);
      } catch (RejectedExecutionException e) {
        LOG.debug("The listener has stopped accepting connections");
      }
    }
  }

  private void resume() {
    if (key.isValid() && !isPaused && gate.hasSlot()) {
      isFull = false;
      key.interestOps(SelectionKey.OP_ACCEPT);
    }
  }

  private void recheck() {
    resume();
    if (isFull && !awaitsRecheck && key.isValid()) {
      awaitsRecheck = true;
      group
          .first()
          .schedule(
              () -> {
                awaitsRecheck = false;
                recheck();
              },
              ConnectionGate.RECHECK_MS);
    }
  }

  private void pause() {
    if (key.isValid()) {
      key.interestOps(0);
    }
  }

  private void pauseFor(long delayMs) {
    isPaused = true;
    pause();
    group
        .first()
        .schedule(
            () -> {
              isPaused = false;
              if (key.isValid()) {
                key.interestOps(SelectionKey.OP_ACCEPT);
              }
            },
            delayMs);
  }

  /** The delay slows down a client that would otherwise reconnect at once. */
  private void reject(SocketChannel client, long delayMs) {
    if (delayMs == 0 || delayedRejections.size() >= gate.maxDelayedRejections()) {
      close(client);
      return;
    }
    delayedRejections.add(client);
    group
        .first()
        .schedule(
            () -> {
              delayedRejections.remove(client);
              close(client);
            },
            delayMs);
  }

  private void welcome(SocketChannel client, Account account) {
    group.connectionOpened();
    long nowNanos = group.first().nanoTime();
    Loop loop = group.next(nowNanos);
    LoopLoad.Share share = loop.load().add(nowNanos);
    try {
      setUp(client);
      if (loop.isCurrent()) {
        loop.adopt(client, account, share);
      } else {
        loop.execute(() -> adopt(loop, client, account, share));
      }
    } catch (IOException | RejectedExecutionException e) {
      turnAway(client, account, share, e);
    }
  }

  private void adopt(Loop loop, SocketChannel client, Account account, LoopLoad.Share share) {
    try {
      loop.adopt(client, account, share);
    } catch (IOException e) {
      turnAway(client, account, share, e);
    }
  }

  private void turnAway(
      SocketChannel client, Account account, LoopLoad.Share share, Exception cause) {
    LOG.debug("Failed to set up a new connection", cause);
    close(client);
    account.close();
    share.close();
    group.connectionClosed();
  }

  private static void close(SocketChannel client) {
    try {
      client.close();
    } catch (IOException e) {
      LOG.debug("Failed to close a new connection", e);
    }
  }

  private void setUp(SocketChannel client) throws IOException {
    client.configureBlocking(false);
    client.setOption(StandardSocketOptions.TCP_NODELAY, true);
    client.setOption(StandardSocketOptions.SO_KEEPALIVE, true);
    if (settings.sockets().sendBufferBytes() != SocketTuning.SYSTEM_DEFAULT) {
      client.setOption(StandardSocketOptions.SO_SNDBUF, settings.sockets().sendBufferBytes());
    }
  }

  private Peer peer(SocketChannel client) {
    InetSocketAddress local = (InetSocketAddress) client.socket().getLocalSocketAddress();
    InetSocketAddress remote = (InetSocketAddress) client.socket().getRemoteSocketAddress();
    String id = show(local) + "-" + show(remote) + "-" + accepted++;
    return new Peer(id, local, remote, settings.listenerName());
  }

  private static String show(InetSocketAddress address) {
    return address.getAddress().getHostAddress() + ":" + address.getPort();
  }
}
