package io.tidelog.embedded.isolated;

import io.tidelog.broker.node.Listener;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.IntUnaryOperator;
import org.apache.kafka.common.utils.Utils;

/**
 * The listeners of an embedded broker.
 *
 * @param all the first is the one that {@code bootstrapServers()} returns
 */
record ListenerList(List<Listener> all) {
  static final String SETTING = "listeners";

  /**
   * The listeners in the settings, or one on loopback. Controller listeners are left out: a single
   * node needs none, and a cluster has its own controller.
   *
   * @param protocol what the builder's TLS and users need; clients get the listener of this name
   * @param port of the clients' listener; 0 for any
   */
  static ListenerList of(Map<String, String> settings, String protocol, int port) {
    String given = settings.getOrDefault(SETTING, protocol + "://" + IsolatedNode.HOST + ":0");
    List<String> controllers =
        Listener.names(settings.getOrDefault("controller.listener.names", NodeLogin.CONTROLLER));
    List<Listener> all = new ArrayList<>(Listener.parse(SETTING, given));
    all.removeIf(listener -> controllers.contains(listener.name()));
    all.sort(Comparator.comparing(listener -> !listener.name().equals(protocol)));
    if (all.isEmpty() || !(protocol.equals("PLAINTEXT") || protocol.equals(all.get(0).name()))) {
      throw new IllegalArgumentException(
          "Invalid listeners="
              + given
              + ": expected a listener named "
              + protocol
              + " for the clients.");
    }
    int givenPort = all.get(0).address().getPort();
    if (givenPort == 0) {
      all.set(0, withPort(all.get(0), port));
    } else if (port != 0 && port != givenPort) {
      throw new IllegalArgumentException(
          "Invalid listeners=" + given + ": the broker's port is also given as " + port + ".");
    }
    return new ListenerList(all);
  }

  /** Replaces each port 0 with the port that the function returns for the listener's index. */
  ListenerList withFixedPorts(IntUnaryOperator ports) {
    List<Listener> fixed = new ArrayList<>();
    for (Listener listener : all) {
      fixed.add(
          listener.address().getPort() == 0
              ? withPort(listener, ports.applyAsInt(fixed.size()))
              : listener);
    }
    return new ListenerList(fixed);
  }

  private static Listener withPort(Listener listener, int port) {
    return new Listener(
        listener.name(),
        InetSocketAddress.createUnresolved(listener.address().getHostString(), port));
  }

  String clientAddress() {
    InetSocketAddress first = all.get(0).address();
    boolean isWildcard = first.getHostString().matches("[0.:]*");
    return Utils.formatAddress(
        isWildcard ? IsolatedNode.HOST : first.getHostString(), first.getPort());
  }

  String toSetting() {
    StringJoiner text = new StringJoiner(",");
    for (Listener listener : all) {
      InetSocketAddress address = listener.address();
      text.add(
          listener.name()
              + "://"
              + Utils.formatAddress(address.getHostString(), address.getPort()));
    }
    return text.toString();
  }
}
