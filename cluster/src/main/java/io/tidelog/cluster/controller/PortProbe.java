package io.tidelog.cluster.controller;

import io.tidelog.cluster.controller.FailureDetector.Port;
import java.io.Closeable;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Proxy;
import java.net.Socket;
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
 * nothing. Thread-safe.
 *
 * <p>A connection attempt times out if the host is lost, but also if the accept queue of a paused
 * broker is full. So the last connection stays open with TCP keepalive: the kernel of a live host
 * acknowledges that however full the queue is.
 */
final class PortProbe implements Closeable {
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
    Socket socket = new Socket(Proxy.NO_PROXY);
    try {
      keepAlive(socket);
      socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), timeoutMs);
      socket = exchange(broker.id(), socket);
      return Port.OPEN;
    } catch (ConnectException | NoRouteToHostException e) {
      return Port.GONE;
    } catch (SocketTimeoutException e) {
      return mayHostBeAlive(broker.id()) ? Port.UNKNOWN : Port.GONE;
    } catch (IOException | IllegalArgumentException e) {
      return Port.UNKNOWN;
    } finally {
      close(socket);
    }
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

  /** A connection that the broker has closed in an orderly way proves nothing. */
  private synchronized boolean mayHostBeAlive(int brokerId) {
    Socket kept = connections.get(brokerId);
    if (kept == null) {
      return false;
    }
    try {
      kept.setSoTimeout(1);
      int unused = kept.getInputStream().read();
      return true;
    } catch (SocketTimeoutException stillOpen) {
      return true;
    } catch (IOException keepaliveFailed) {
      close(connections.remove(brokerId));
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
