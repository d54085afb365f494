package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;

/** Reads the value of one config. */
final class Configs {
  private Configs() {}

  static ConfigResource topic(String name) {
    return new ConfigResource(ConfigResource.Type.TOPIC, name);
  }

  static ConfigResource broker(int id) {
    return new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
  }

  /** Empty if it could not be read. */
  static Optional<String> ofBroker(BrokerAdmin admin, int id, String name) {
    return read(admin, List.of(broker(id)), name, ApiException.class).values().stream().findAny();
  }

  /** By the name of the resource; without those that fail with the tolerated exception. */
  static Map<String, String> read(
      BrokerAdmin admin,
      Collection<ConfigResource> resources,
      String name,
      Class<? extends Exception> tolerated) {
    Map<String, String> values = new HashMap<>();
    admin
        .admin()
        .describeConfigs(resources)
        .values()
        .forEach((resource, response) ->
            admin
                .awaitUnless(tolerated, name + " could not be read", response)
                .map(configs -> configs.get(name))
                .map(ConfigEntry::value)
                .ifPresent(value -> values.put(resource.name(), value.strip())));
    return values;
  }
}
