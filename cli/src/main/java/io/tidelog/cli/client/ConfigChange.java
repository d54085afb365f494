package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.storage.text.Suggestion;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Configs to set and to remove in one request. Reports name them without values, which may be
 * secret.
 *
 * @param resource the topic, broker or group
 * @param set the new values
 * @param unset the configs that return to their defaults
 */
public record ConfigChange(ConfigResource resource, Map<String, String> set, List<String> unset) {

  /** Converts durations and sizes that have a unit, which brokers reject. */
  public ConfigChange {
    set = Quantities.inConfigs(set);
  }

  /** A resource as messages name it, such as "topic orders". */
  public static String label(ConfigResource resource) {
    return resource.isDefault() ? "all brokers" : type(resource) + " " + resource.name();
  }

  /** Starts a row about one config of a resource. */
  public static Row row(ConfigResource resource, String name) {
    return Row.of("config")
        .with("resourceType", type(resource))
        .with("resourceName", resource.name())
        .with("name", name);
  }

  private static String type(ConfigResource resource) {
    return resource.type().name().toLowerCase(Locale.ROOT);
  }

  /** Has the broker check the change without making it. */
  public void validate(BrokerAdmin admin) {
    // Brokers accept the removal of any name, which would hide a typing error.
    if (!unset.isEmpty() && resource.type() != ConfigResource.Type.BROKER) {
      Config known =
          admin.await(
              failure(), admin.admin().describeConfigs(List.of(resource)).values().get(resource));
      for (String name : unset) {
        if (known.get(name) == null) {
          throw CommandException.failed(
              "%s has no config %s; `tidelog configs describe --all` lists the names%s"
                  .formatted(
                      label(resource),
                      name,
                      Suggestion.hint(
                          name, known.entries().stream().map(ConfigEntry::name).toList())));
        }
      }
    }
    send(admin, true);
  }

  /** Makes the change and reports it. */
  public void apply(BrokerAdmin admin, Output output) {
    send(admin, false);
    for (String name : set.keySet()) {
      output.result(
          row(resource, name).with("status", "set"), "Set " + name + " for " + label(resource));
    }
    for (String name : unset) {
      output.result(
          row(resource, name).with("status", "unset"), "Unset " + name + " for " + label(resource));
    }
    new Durabilities(admin).warnIfOverridden(set, output);
  }

  private void send(BrokerAdmin admin, boolean validateOnly) {
    List<AlterConfigOp> operations = new ArrayList<>();
    set.forEach((name, value) ->
        operations.add(new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET)));
    for (String name : unset) {
      operations.add(new AlterConfigOp(new ConfigEntry(name, null), AlterConfigOp.OpType.DELETE));
    }
    if (!operations.isEmpty()) {
      admin.await(
          failure(),
          admin
              .admin()
              .incrementalAlterConfigs(
                  Map.of(resource, operations),
                  new AlterConfigsOptions().validateOnly(validateOnly))
              .all());
    }
  }

  private String failure() {
    return "the configs of " + label(resource) + " could not be changed";
  }
}
