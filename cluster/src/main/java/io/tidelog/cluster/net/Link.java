package io.tidelog.cluster.net;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.common.Node;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The rules for one caller's connections to another node: which address comes next, how long it may
 * take, and when a connection is too old to use. It opens no socket. For one thread at a time.
 *
 * <p>Its invariants: <b>no address of a name is tried twice before all were tried</b>, beginning
 * with the one that last worked. <b>No request is written to a connection that a firewall may have
 * forgotten.</b>
 */
@NullMarked
public final class Link {
  /** For each address. It is Kafka's default of socket.connection.setup.timeout.ms. */
  public static final int CONNECT_TIMEOUT_MS = 10_000;

  /** Firewalls and NAT gateways silently forget a connection after as little as 240 s. */
  private static final long MAX_IDLE_MS = 180_000;

  private final HostResolver names;
  private final LongSupplier clockMs;

  /** Since a connection last worked. */
  private final Set<InetAddress> tried = new HashSet<>();

  private @Nullable InetAddress latest;
  private @Nullable InetAddress working;
  private boolean hasOtherAddress;
  private long usedMs;

  /**
   * @param clockMs a monotonic clock
   */
  public Link(HostResolver names, LongSupplier clockMs) {
    this.names = names;
    this.clockMs = clockMs;
    this.usedMs = clockMs.getAsLong();
  }

  /** The address for a new connection. After the last one, it begins again. */
  public InetSocketAddress nextAddress(Node node) throws UnknownHostException {
    hasOtherAddress = false;
    List<InetAddress> left = new ArrayList<>(List.of(names.resolve(node.host())));
    if (tried.containsAll(left)) {
      tried.clear();
    }
    left.removeAll(tried);
    // An equal object from an earlier lookup may have a name that TLS would reject.
    InetAddress next =
        left.stream().filter(each -> each.equals(working)).findFirst().orElse(left.get(0));
    tried.add(next);
    latest = next;
    hasOtherAddress = !tried.containsAll(left);
    usedMs = clockMs.getAsLong();
    return new InetSocketAddress(next, node.port());
  }

  /** Makes the next address the one that last worked, even if the name has gained others. */
  void beginAgain() {
    tried.clear();
  }

  /** Whether a failed connection leaves an address to try, so that the node is not yet down. */
  public boolean hasOtherAddress() {
    return hasOtherAddress;
  }

  /** Notes that the latest connection works, and carries a request. */
  public void used() {
    working = latest;
    tried.clear();
    hasOtherAddress = false;
    usedMs = clockMs.getAsLong();
  }

  /** Whether the next request needs a new connection. */
  public boolean isIdle() {
    return clockMs.getAsLong() - usedMs >= MAX_IDLE_MS;
  }
}
