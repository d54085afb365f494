package io.tidelog.console.backend;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.BrokerRegistration;

/** Finds the consoles of other brokers from their settings. */
final class ConsoleLinks {
  private static final String ADDRESS_SETTING = "tidelog.console.address";
  private static final String LISTENER_SETTING = "tidelog.console.listener.name";
  static final List<String> SETTINGS = List.of(ADDRESS_SETTING, LISTENER_SETTING);

  private static final Pattern ADDRESS =
      Pattern.compile("(?:\\[([\\w:.]+)]|([\\w.-]*)):([1-9][0-9]{0,4})");
  private static final Pattern LOOPBACK = Pattern.compile("localhost|127(\\.[0-9]+){3}|::1");
  private static final Set<String> ANY_ADDRESS = Set.of("", "0.0.0.0", "::");

  private ConsoleLinks() {}

  /**
   * The URLs that can be known, by broker id.
   *
   * @param listener the one whose advertised hosts the user can reach
   */
  static Map<Integer, String> of(Nodes nodes, Collection<Integer> brokers, String listener) {
    Map<Integer, String> urls = new TreeMap<>();
    Nodes.Round round = nodes.round(Nodes.QUERY_MS);
    for (int id : brokers) {
      BrokerRegistration broker = nodes.cache().image().cluster().broker(id);
      if (id == nodes.self() || broker == null || broker.fenced()) {
        continue;
      }
      Map<String, Endpoint> endpoints = new TreeMap<>(broker.listeners());
      String host = endpoints.getOrDefault(listener, endpoints.values().iterator().next()).host();
      var resource =
          new DescribeConfigsRequestData.DescribeConfigsResource()
              .setResourceType(ConfigResource.Type.BROKER.id())
              .setResourceName(Integer.toString(id))
              .setConfigurationKeys(SETTINGS);
      round.send(
          id,
          new DescribeConfigsRequestData().setResources(List.of(resource)),
          4,
          DescribeConfigsResponseData.class,
          (node, response) -> {
            boolean hasTls = hasTls(endpoints.values(), valueOf(LISTENER_SETTING, response));
            url(valueOf(ADDRESS_SETTING, response), host, hasTls)
                .ifPresent(url -> urls.put(node, url));
          });
    }
    round.await();
    return urls;
  }

  private static String valueOf(String setting, DescribeConfigsResponseData response) {
    return response.results().stream()
        .flatMap(result -> result.configs().stream())
        .filter(config -> config.name().equals(setting) && config.value() != null)
        .map(config -> config.value().strip())
        .findAny()
        .orElse("");
  }

  /** A console has the TLS of a SASL_SSL listener, and prefers one unless it names another. */
  static boolean hasTls(Collection<Endpoint> endpoints, String namedListener) {
    return endpoints.stream()
        .filter(endpoint ->
            namedListener.isEmpty() || namedListener.equalsIgnoreCase(endpoint.listener()))
        .anyMatch(endpoint -> endpoint.securityProtocol() == SecurityProtocol.SASL_SSL);
  }

  /** Empty if the system chose the port, or the console listens on another machine's loopback. */
  static Optional<String> url(String setting, String advertisedHost, boolean hasTls) {
    Matcher address = ADDRESS.matcher(setting);
    if (!address.matches()) {
      return Optional.empty();
    }
    String host = address.group(1) == null ? address.group(2) : address.group(1);
    int port = Integer.parseInt(address.group(3));
    if (LOOPBACK.matcher(host).matches()) {
      return LOOPBACK.matcher(advertisedHost).matches()
          ? Optional.of("http://" + Utils.formatAddress(host, port))
          : Optional.empty();
    }
    return Optional.of(
            Utils.formatAddress(ANY_ADDRESS.contains(host) ? advertisedHost : host, port))
        .filter(ADDRESS.asMatchPredicate())
        .map(found -> (hasTls ? "https://" : "http://") + found);
  }
}
