package io.tidelog.cluster;

import io.tidelog.broker.node.ClusterHost;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ClusterControl;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns if topics get less than a broker's settings ask for, because the controller decides. */
final class TopicDefaults {
  private static final Logger LOG = LoggerFactory.getLogger(TopicDefaults.class);
  private static final String MIN_ISR = "min.insync.replicas";
  private static final List<String> OF_CONTROLLER =
      List.of("default.replication.factor", "num.partitions");

  private TopicDefaults() {}

  /** Asks a controller for its defaults. One with another id responds with INVALID_REQUEST. */
  static DescribeConfigsRequest.Builder request(int controllerId) {
    DescribeConfigsRequestData request = new DescribeConfigsRequestData();
    request
        .resources()
        .add(
            new DescribeConfigsRequestData.DescribeConfigsResource()
                .setResourceType(ConfigResource.Type.BROKER.id())
                .setResourceName(Integer.toString(controllerId))
                .setConfigurationKeys(OF_CONTROLLER));
    return new DescribeConfigsRequest.Builder(request);
  }

  /** It does not wait for the controller. */
  static void compare(ClusterHost host, ClusterControl control, MetadataImage image) {
    ServerSettings own = host.settings();
    String stored = image.configs().configMapForResource(ConfigLookup.ALL_BROKERS).get(MIN_ISR);
    if (isBelow(stored, own.number(MIN_ISR))) {
      LOG.warn(
          "{}={} has no effect: the controllers have stored {} as the default for all brokers. Change it with: tidelog configs set --broker-defaults {}={}",
          MIN_ISR,
          own.text(MIN_ISR),
          stored,
          MIN_ISR,
          own.text(MIN_ISR));
    }
    int controllerId = control.activeController().orElse(-1);
    if (controllerId != host.cluster().nodeId()
        && OF_CONTROLLER.stream().anyMatch(name -> given(own, name) > 1)) {
      control
          .sendToController(request(controllerId))
          .whenComplete((response, failure) -> compare(host, valuesIn(response)));
    }
  }

  private static void compare(ClusterHost host, Map<String, String> ofController) {
    for (String name : OF_CONTROLLER) {
      long own = given(host.settings(), name);
      String theirs = ofController.get(name);
      if (isBelow(theirs, own)) {
        LOG.warn(
            "{}={} is set on this broker, but new topics get the value of the active controller, which is {}. Set it on the controllers, and restart them.",
            name,
            own,
            theirs);
      } else if (theirs == null && own > 1 && !host.cluster().isController()) {
        LOG.warn(
            "{}={} is set on this broker, but new topics get the value of the active controller, which this broker could not read. Make sure that the controllers have it too.",
            name,
            own);
      }
    }
  }

  /** A broker without the setting asks for no more than 1. */
  private static long given(ServerSettings settings, String name) {
    return settings.explicit().containsKey(name) ? settings.number(name) : 1;
  }

  /** Empty after a failure or a denial. */
  private static Map<String, String> valuesIn(AbstractResponse response) {
    Map<String, String> values = new HashMap<>();
    if (response instanceof DescribeConfigsResponse described) {
      described.data().results().stream()
          .flatMap(result -> result.configs().stream())
          .forEach(config -> values.put(config.name(), config.value()));
    }
    return values;
  }

  private static boolean isBelow(String value, long own) {
    return value != null && value.matches("[0-9]{1,9}") && Long.parseLong(value) < own;
  }
}
