package io.tidelog.quota;

import static io.tidelog.config.ConnectionLimits.UNLIMITED;

import io.tidelog.config.ConnectionLimits;
import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import io.tidelog.net.ConnectionGate;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.PeerFaults;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.image.ClientQuotaImage;
import org.apache.kafka.image.ClientQuotasImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Limits the number and rate of connections for the broker, each listener and each address. It
 * counts connections even without a limit, because one may be set while they are open. One lock
 * guards all state.
 */
final class ConnectionQuotas {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuotas.class);
  private static final String ADDRESS_RATE = "connection_creation_rate";

  private final ServerSettings settings;
  private final Limits budgets;
  private final InstantSource clock;
  private final String interBrokerListener;
  private final List<Gate> gates = new CopyOnWriteArrayList<>();
  private final Map<InetAddress, Integer> openByAddress = new HashMap<>();
  private int open;
  private volatile ConnectionLimits limits = new ConnectionLimits(Map.of());
  private Map<InetAddress, Integer> maxByAddress = Map.of();

  /** The key null is the default address. */
  private Map<InetAddress, Double> rateByAddress = new HashMap<>();

  /** Keyed by an address, a gate, or this for the broker. Null until a rate applies. */
  private TokenBuckets<Object> buckets;

  private PeerFaults rejections;

  ConnectionQuotas(ServerSettings settings, Limits budgets, InstantSource clock) {
    this.budgets = budgets;
    this.settings = settings;
    this.clock = clock;
    Map<String, String> given = settings.explicit();
    this.interBrokerListener =
        given.getOrDefault(
            "inter.broker.listener.name",
            given.getOrDefault("security.inter.broker.protocol", "PLAINTEXT"));
  }

  synchronized ConnectionGate addListener(String name) {
    Gate gate = new Gate(name);
    gates.add(gate);
    return gate;
  }

  /**
   * @param configs the broker configs in effect
   */
  void updateLimits(Map<String, String> configs) {
    ConnectionLimits next = new ConnectionLimits(configs);
    if (next.isSameAs(limits)) {
      return;
    }
    for (String problem : next.problems()) {
      LOG.warn("Ignoring a connection limit: {}", Printable.of(problem));
    }
    Map<InetAddress, Integer> resolved = new HashMap<>();
    for (Map.Entry<String, Integer> override : next.overrides().entrySet()) {
      put(resolved, override.getKey(), override.getValue(), ConnectionLimits.OVERRIDES);
    }
    synchronized (this) {
      limits = next;
      maxByAddress = resolved;
      budgets.connections().setMax(budgets.connectionsWith(next.max()));
    }
    slotFreed();
  }

  void updateAddressRates(ClientQuotasImage image) {
    Map<InetAddress, Double> rates = new HashMap<>();
    for (Map.Entry<ClientQuotaEntity, ClientQuotaImage> entry : image.entities().entrySet()) {
      Map<String, String> entity = entry.getKey().entries();
      Double rate = entry.getValue().quotas().get(ADDRESS_RATE);
      if (rate != null && entity.containsKey(ClientQuotaEntity.IP)) {
        put(rates, entity.get(ClientQuotaEntity.IP), rate, ADDRESS_RATE);
      }
    }
    synchronized (this) {
      rateByAddress = rates;
    }
  }

  /** Call this without the lock, because a name lookup can block. */
  private static <T> void put(Map<InetAddress, T> limits, String host, T limit, String config) {
    InetAddress address = host == null ? null : resolve(host);
    if (host != null && address == null) {
      LOG.warn(
          "Ignoring a connection limit: host {} in {} has no address", Printable.of(host), config);
    } else {
      limits.put(address, limit);
    }
  }

  private static InetAddress resolve(String host) {
    try {
      return InetAddress.getByName(host);
    } catch (UnknownHostException unknown) {
      return null;
    }
  }

  private void slotFreed() {
    for (Gate gate : gates) {
      Runnable action = gate.slotFreed;
      if (action != null) {
        action.run();
      }
    }
  }

  private synchronized boolean hasSlot(Gate gate) {
    return open < budget(gate) && isWithinSettings(gate);
  }

  private boolean isWithinSettings(Gate gate) {
    return gate.open < limits.max(gate.name) && (isExempt(gate) || open < limits.max());
  }

  /** What the file descriptors allow, and the heap unless max.connections is set. */
  private int budget(Gate gate) {
    return limits.max(gate.name) == UNLIMITED
        ? budgets.connectionsWith(UNLIMITED)
        : budgets.connectionDescriptors();
  }

  private synchronized void reportFull(Gate gate) {
    String reason;
    if (!isWithinSettings(gate)) {
      reason =
          "Reached max.connections (%d).".formatted(Math.min(limits.max(), limits.max(gate.name)));
    } else if (budget(gate) < budgets.connectionDescriptors()) {
      reason =
          "Reached the %d connections that the heap allows. Raise the heap, or set max.connections."
              .formatted(budget(gate));
    } else {
      reason =
          "Reached the %d connections that the file descriptors allow. Raise ulimit -n, or lower tidelog.max.open.segments."
              .formatted(budget(gate));
    }
    budgets.connections().report(reason + " New connections wait until one closes.");
  }

  /** Rejected connections may take a quarter of the descriptors that open ones leave. */
  private synchronized int maxDelayedRejections() {
    return Math.min(1_000, (budgets.connectionDescriptors() - open) / (4 * gates.size()));
  }

  /** As in Kafka, clients of other listeners cannot lock out the inter-broker listener. */
  private boolean isExempt(Gate gate) {
    return gates.size() > 1 && gate.name.equalsIgnoreCase(interBrokerListener);
  }

  private synchronized ConnectionGate.Verdict admit(Gate gate, Peer peer) {
    InetAddress address = peer.remote().getAddress();
    int count = openByAddress.getOrDefault(address, 0);
    int max = maxByAddress.getOrDefault(address, limits.maxPerAddress());
    if (count >= max) {
      logRejection(peer, "max.connections.per.ip", max);
      return new ConnectionGate.Verdict(false, 0);
    }
    Double rate = rateByAddress.getOrDefault(address, rateByAddress.get(null));
    if (rate != null) {
      TokenBucket bucket = bucket(address, rate);
      int waitMs = bucket.delayMs(1);
      if (waitMs > 0) {
        logRejection(peer, ADDRESS_RATE, rate.intValue());
        return new ConnectionGate.Verdict(false, waitMs);
      }
      bucket.take(1);
    }
    openByAddress.put(address, count + 1);
    open++;
    gate.open++;
    budgets.connections().add(1);
    int brokerPauseMs = isExempt(gate) ? 0 : recordConnection(this, limits.rate());
    return new ConnectionGate.Verdict(
        true, Math.max(brokerPauseMs, recordConnection(gate, limits.rate(gate.name))));
  }

  private int recordConnection(Object key, int rate) {
    return rate == UNLIMITED ? 0 : bucket(key, rate).take(1);
  }

  private TokenBucket bucket(Object key, double rate) {
    if (buckets == null) {
      buckets =
          new TokenBuckets<>(
              TokenBucket.Policy.withShortDelays(
                  settings.integer("quota.window.num"),
                  settings.integer("quota.window.size.seconds")));
    }
    return buckets.get(key, rate, clock.millis());
  }

  private void logRejection(Peer peer, String limit, int value) {
    if (rejections == null) {
      rejections = new PeerFaults(LOG::info, budgets.reportingClock());
    }
    rejections.log(
        peer,
        limit,
        () ->
            "Rejected the connection from %s: its address has reached %s (%d)"
                .formatted(peer, limit, value));
  }

  private void closed(Gate gate, Peer peer) {
    InetAddress address = peer.remote().getAddress();
    synchronized (this) {
      int count = openByAddress.remove(address);
      if (count > 1) {
        openByAddress.put(address, count - 1);
      }
      open--;
      gate.open--;
      budgets.connections().add(-1);
    }
    slotFreed();
  }

  private final class Gate implements ConnectionGate {
    private final String name;
    private int open;
    private volatile Runnable slotFreed;

    Gate(String name) {
      this.name = name;
    }

    @Override
    public boolean hasSlot() {
      return ConnectionQuotas.this.hasSlot(this);
    }

    @Override
    public void reportFull() {
      ConnectionQuotas.this.reportFull(this);
    }

    @Override
    public int maxDelayedRejections() {
      return ConnectionQuotas.this.maxDelayedRejections();
    }

    @Override
    public void whenSlotFrees(Runnable action) {
      slotFreed = action;
    }

    @Override
    public Verdict admit(Peer peer) {
      return ConnectionQuotas.this.admit(this, peer);
    }

    @Override
    public void closed(Peer peer) {
      ConnectionQuotas.this.closed(this, peer);
    }
  }
}
