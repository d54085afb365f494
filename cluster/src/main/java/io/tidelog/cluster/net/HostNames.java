package io.tidelog.cluster.net;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.clients.HostResolver;
import org.apache.kafka.common.utils.Time;

/**
 * Resolves the names of other nodes. While the name server hangs, the last result for a name
 * stands, so that nodes still reach each other and one name delays no other. Thread-safe.
 */
public final class HostNames implements HostResolver {
  public static final HostNames SYSTEM =
      new HostNames(InetAddress::getAllByName, Time.SYSTEM::hiResClockMs);

  private static final long INTERVAL_MS = 500;
  private static final long PATIENCE_MS = 100;
  private static final long FIRST_PATIENCE_MS = 5000;
  private static final InetAddress[] UNKNOWN = {};

  private final HostResolver server;
  private final LongSupplier clockMs;
  private final Map<String, Lookup> lookups = new ConcurrentHashMap<>();

  /**
   * @param usable completes with the result, or with the earlier one if the server takes too long
   */
  private record Lookup(
      long startMs,
      CompletableFuture<InetAddress[]> result,
      CompletableFuture<InetAddress[]> usable) {}

  HostNames(HostResolver server, LongSupplier clockMs) {
    this.server = server;
    this.clockMs = clockMs;
  }

  @Override
  public InetAddress[] resolve(String host) throws UnknownHostException {
    InetAddress[] addresses = addressesOf(host);
    if (addresses.length == 0) {
      throw new UnknownHostException("The name " + host + " does not resolve");
    }
    // An IP address has no name until SASL looks up its reverse name. The object remembers that
    // name, and TLS would check it on the next connection. So each connection gets its own object.
    boolean isIpAddress = addresses[0].toString().startsWith("/");
    return isIpAddress ? InetAddress.getAllByName(addresses[0].getHostAddress()) : addresses;
  }

  /** Empty if the name does not resolve. A connection with TLS or SASL needs {@link #resolve}. */
  public InetAddress[] addressesOf(String host) {
    Lookup lookup = lookups.compute(host, this::renewed);
    return lookup.result().getNow(lookup.usable().join());
  }

  private Lookup renewed(String host, Lookup last) {
    long nowMs = clockMs.getAsLong();
    if (last != null && (!last.result().isDone() || nowMs - last.startMs() < INTERVAL_MS)) {
      return last;
    }
    CompletableFuture<InetAddress[]> result = new CompletableFuture<>();
    Thread asker = new Thread(() -> ask(host, result), "tidelog-name-lookup");
    asker.setDaemon(true);
    asker.start();
    return new Lookup(
        nowMs,
        result,
        result
            .copy()
            .completeOnTimeout(
                last == null ? UNKNOWN : last.result().join(),
                last == null ? FIRST_PATIENCE_MS : PATIENCE_MS,
                TimeUnit.MILLISECONDS));
  }

  private void ask(String host, CompletableFuture<InetAddress[]> result) {
    try {
      result.complete(server.resolve(host));
    } catch (UnknownHostException | RuntimeException | Error e) {
      result.complete(UNKNOWN);
    }
  }
}
