package io.tidelog.console.backend;

import io.tidelog.controller.ClusterControl;
import io.tidelog.replica.MetadataCache;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.ControllerRegistration;

/** The nodes of this broker's cluster, from its metadata. Thread-safe. */
public final class Peers {
  private final MetadataCache cache;
  private final ClusterControl control;

  /**
   * A registered broker, controller or both.
   *
   * @param state a broker's: unfenced, fenced or stopping; null for a dedicated controller
   */
  public record Node(
      int id, List<String> roles, String state, String rack, List<String> listeners) {}

  Peers(MetadataCache cache, ClusterControl control) {
    this.cache = cache;
    this.control = control;
  }

  public int nodeId() {
    return cache.node().nodeId();
  }

  public OptionalInt activeController() {
    return control.activeController();
  }

  /** By id. */
  public List<Node> nodes() {
    ClusterImage image = cache.image().cluster();
    Set<Integer> ids = new TreeSet<>(image.brokers().keySet());
    ids.addAll(image.controllers().keySet());
    return ids.stream().map(id -> node(id, image.broker(id), image.controllers().get(id))).toList();
  }

  private static Node node(int id, BrokerRegistration broker, ControllerRegistration controller) {
    List<String> roles = new ArrayList<>();
    List<String> listeners = new ArrayList<>();
    String state = null;
    if (broker != null) {
      roles.add("broker");
      listeners.addAll(addresses(broker.listeners()));
      state = broker.fenced() ? "fenced" : broker.inControlledShutdown() ? "stopping" : "unfenced";
    }
    if (controller != null) {
      roles.add("controller");
      listeners.addAll(addresses(controller.listeners()));
    }
    return new Node(
        id, roles, state, broker == null ? null : broker.rack().orElse(null), listeners);
  }

  private static List<String> addresses(Map<String, Endpoint> listeners) {
    return listeners.entrySet().stream()
        .map(one ->
            one.getKey()
                + "://"
                + Utils.formatAddress(one.getValue().host(), one.getValue().port()))
        .sorted()
        .toList();
  }

  /** Whether this broker is registered and not fenced. */
  public boolean isAlive(int brokerId) {
    return Nodes.isAlive(cache, brokerId);
  }
}
