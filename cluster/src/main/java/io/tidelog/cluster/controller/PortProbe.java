package io.tidelog.cluster.controller;

import io.tidelog.cluster.controller.FailureDetector.Port;
import io.tidelog.cluster.net.HostNames;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import jdk.net.ExtendedSocketOptions;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Finds out whether a broker's process exists, by connecting to its inter-broker listener. It sends
 * no request. Thread-safe.
 *
 * <p>A connection attempt times out if the host is lost, but also if the accept queue of a paused
 * broker is full. So the last connection stays open with TCP keepalive: the kernel of a live host
 * acknowledges that however full the queue is. If the broker has closed that connection, a live
 * host rejects a byte on it instead. A killed container closes the connection, and then loses its
 * address.
 */
final class PortProbe implements Closeable {
  /** A process that has closed its connections is most likely gone, so no SYN is repeated. */
  private static final int TIMEOUT_AFTER_CLOSE_MS = 500;

  private final String listener;
  private final int timeoutMs;

  /** By broker id. Guarded by this, like the next field. */
  private final Map<Integer, Socket> connections = new HashMap<>();

  private boolean isClosed;

  PortProbe(String interBrokerListener, int timeoutMs) {
    this.listener = interBrokerListener;
    this.timeoutMs = timeoutMs;
  }

  /** Blocks for up to the timeout. */
  Port probe(BrokerRegistration broker) {
    Map<String, Endpoint> listeners = broker.listeners();
    Endpoint endpoint =
        listeners.size() == 1 ? listeners.values().iterator().next() : listeners.get(listener);
    if (endpoint == null) {
      return Port.UNKNOWN;
    }
    Socket kept = keptFor(broker.id());
    boolean wasClosed = stateOf(kept) == State.CLOSED;
    boolean hasFailed = wasClosed && !challenge(kept);
    Socket socket = new Socket(Proxy.NO_PROXY);
    try {
      keepAlive(socket);
      socket.connect(
          addressOf(endpoint, kept, wasClosed),
          wasClosed ? Math.min(timeoutMs, TIMEOUT_AFTER_CLOSE_MS) : timeoutMs);
      socket = exchange(broker.id(), socket);
      return Port.OPEN;
    } catch (ConnectException | NoRouteToHostException e) {
      return Port.GONE;
    } catch (SocketTimeoutException e) {
      boolean isGone = wasClosed ? hasFailed || takesByte(kept) : stateOf(kept) == State.FAILED;
      return isGone ? Port.GONE : Port.UNKNOWN;
    } catch (IOException | IllegalArgumentException e) {
      return Port.UNKNOWN;
    } finally {
      close(socket);
    }
  }

  /** A container's name disappears with it, so its last address is probed. */
  private static SocketAddress addressOf(Endpoint endpoint, Socket kept, boolean wasClosed) {
    if (wasClosed && kept.getPort() == endpoint.port()) {
      return kept.getRemoteSocketAddress();
    }
    InetAddress[] addresses = HostNames.SYSTEM.addressesOf(endpoint.host());
    if (addresses.length > 0) {
      return new InetSocketAddress(addresses[0], endpoint.port());
    }
    return kept != null
        ? kept.getRemoteSocketAddress()
        : InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port());
  }

  /** The connection then fails within two seconds of the host's last packet. */
  private static void keepAlive(Socket socket) throws IOException {
    socket.setKeepAlive(true);
    for (SocketOption<Integer> option :
        List.of(
            ExtendedSocketOptions.TCP_KEEPIDLE,
            ExtendedSocketOptions.TCP_KEEPINTERVAL,
            ExtendedSocketOptions.TCP_KEEPCOUNT)) {
      if (socket.supportedOptions().contains(option)) {
        socket.setOption(option, 1);
      }
    }
  }

  /** Keeps the new connection, and returns the one to close, or null. */
  private synchronized Socket exchange(int brokerId, Socket socket) {
    return isClosed ? socket : connections.put(brokerId, socket);
  }

  private synchronized Socket keptFor(int brokerId) {
    return connections.get(brokerId);
  }

  private enum State {
    OPEN,
    /** By the broker, in an orderly way. */
    CLOSED,
    FAILED
  }

  private static State stateOf(Socket kept) {
    if (kept == null) {
      return State.FAILED;
    }
    try {
      kept.setSoTimeout(1);
      return kept.getInputStream().read() < 0 ? State.CLOSED : State.OPEN;
    } catch (SocketTimeoutException stillOpen) {
      return State.OPEN;
    } catch (IOException keepaliveFailed) {
      close(kept);
      return State.FAILED;
    }
  }

  /** Sends one byte, once. Returns false if keepalive has given the connection up before that. */
  private static boolean challenge(Socket closed) {
    try {
      if (closed.getKeepAlive()) {
        closed.setKeepAlive(false);
        closed.getOutputStream().write(0);
      }
      return true;
    } catch (IOException keepaliveFailed) {
      close(closed);
      return false;
    }
  }

  /** False once the host has rejected an earlier byte on a connection that it had closed. */
  private static boolean takesByte(Socket closed) {
    try {
      closed.getOutputStream().write(0);
      return true;
    } catch (IOException reset) {
      return false;
    }
  }

  /** Closes the connections to all other brokers. */
  synchronized void retain(Set<Integer> brokerIds) {
    for (int id : List.copyOf(connections.keySet())) {
      if (!brokerIds.contains(id)) {
        close(connections.remove(id));
      }
    }
  }

  private static void close(Socket socket) {
    Utils.closeQuietly(socket, "the connection of a probe");
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    retain(Set.of());
  }
}
