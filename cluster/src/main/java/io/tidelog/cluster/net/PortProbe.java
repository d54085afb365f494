package io.tidelog.cluster.net;

import java.io.IOException;
import java.net.ConnectException;
import java.net.Proxy;
import java.net.Socket;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.NullMarked;

/**
 * Finds out whether a node's process has ended, by connecting to a listener. It sends no request.
 * Thread-safe.
 *
 * <p>Only a refused connection proves that. A timeout or "no route to host" is also the result for
 * a frozen host, whose broker would acknowledge its backlog of {@code acks=1} when it wakes.
 */
@NullMarked
public final class PortProbe {
  /** Long enough for the kernel to repeat a lost SYN, and too short for it to give up. */
  private static final int TIMEOUT_MS = 2000;

  /** The result of an attempt to connect. */
  public enum Port {
    OPEN,
    /** The host responded, and no process listens on the port. */
    REFUSED,
    /** The host did not respond, or the attempt failed for a local reason. */
    UNKNOWN
  }

  private final HostResolver names;
  private final int timeoutMs;
  private final LongSupplier clockMs;

  /** By node id. Each is guarded by itself. */
  private final Map<Integer, Link> links = new ConcurrentHashMap<>();

  /**
   * @param clockMs a monotonic clock
   */
  public PortProbe(LongSupplier clockMs) {
    this(HostNames.SYSTEM, TIMEOUT_MS, clockMs);
  }

  PortProbe(HostResolver names, int timeoutMs, LongSupplier clockMs) {
    this.names = names;
    this.timeoutMs = timeoutMs;
    this.clockMs = clockMs;
  }

  /**
   * Blocks for up to the timeout at each address. If none is open, the one that was last open
   * decides, because the node may never have listened on the others.
   */
  public Port probe(Node node) {
    Link link = links.computeIfAbsent(node.id(), id -> new Link(names, clockMs));
    synchronized (link) {
      link.beginAgain();
      Port first = probeNext(link, node);
      while (link.hasOtherAddress()) {
        if (probeNext(link, node) == Port.OPEN) {
          return Port.OPEN;
        }
      }
      return first;
    }
  }

  private Port probeNext(Link link, Node node) {
    long startMs = clockMs.getAsLong();
    try (Socket socket = new Socket(Proxy.NO_PROXY)) {
      socket.connect(link.nextAddress(node), timeoutMs);
      link.used();
      return Port.OPEN;
    } catch (ConnectException e) {
      // The JDK throws this for the kernel's own timeout too, which this thread sees if it is late.
      return clockMs.getAsLong() - startMs < timeoutMs ? Port.REFUSED : Port.UNKNOWN;
    } catch (IOException | IllegalArgumentException e) {
      return Port.UNKNOWN;
    }
  }
}
