package io.tidelog.cluster.controller;

import io.tidelog.cluster.controller.FailureDetector.Port;
import io.tidelog.cluster.net.HostNames;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.util.Map;
import java.util.function.LongSupplier;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Finds out whether a broker's process has ended, by connecting to its inter-broker listener. It
 * sends no request. Thread-safe.
 *
 * <p>Only a refused connection proves that. A timeout or "no route to host" is also the result for
 * a frozen host, whose broker would acknowledge its backlog of {@code acks=1} when it wakes.
 *
 * @param listener the name of the inter-broker listener
 * @param clockMs a monotonic clock
 */
record PortProbe(String listener, int timeoutMs, LongSupplier clockMs) {

  /** Blocks for up to the timeout. */
  Port probe(BrokerRegistration broker) {
    Map<String, Endpoint> listeners = broker.listeners();
    Endpoint endpoint =
        listeners.size() == 1 ? listeners.values().iterator().next() : listeners.get(listener);
    if (endpoint == null) {
      return Port.UNKNOWN;
    }
    InetAddress[] addresses = HostNames.SYSTEM.addressesOf(endpoint.host());
    if (addresses.length == 0) {
      return Port.UNKNOWN;
    }
    long startMs = clockMs.getAsLong();
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(new InetSocketAddress(addresses[0], endpoint.port()), timeoutMs);
      return Port.OPEN;
    } catch (ConnectException e) {
      // The JDK throws this for the kernel's own timeout too, which this thread sees if it is late.
      return clockMs.getAsLong() - startMs < timeoutMs ? Port.REFUSED : Port.UNKNOWN;
    } catch (IOException | IllegalArgumentException e) {
      return Port.UNKNOWN;
    }
  }
}
