package io.tidelog.cli.configs;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ConfigChange;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog configs describe}. */
@Command(
    name = "describe",
    description = {
      "Print the configs that are set on a topic, a broker or a group.",
      "",
      "The broker does not return the value of a sensitive config.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog configs describe --topic orders",
      "  tidelog configs describe --broker 1 --all"
    })
final class ConfigsDescribeCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(
      arity = "0..*",
      paramLabel = "NAME",
      description = "Print only these configs, also if they have their default.")
  private List<String> names = new ArrayList<>();

  @Mixin private ResourceOptions target;

  @Option(names = "--all", description = "Include defaults and inherited values.")
  private boolean all;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ConfigsDescribeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    ConfigResource resource = target.resource();
    String label = ConfigChange.label(resource);
    Config config;
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      target.requireExisting(admin);
      config =
          admin.await(
              "the configs of " + label + " could not be described",
              admin.admin().describeConfigs(List.of(resource)).values().get(resource));
    }
    for (String name : names) {
      if (config.get(name) == null) {
        throw CommandException.failed(
            "there is no config %s for %s; --all lists the names".formatted(name, label));
      }
    }
    List<Row> rows =
        config.entries().stream()
            .filter(entry ->
                names.isEmpty() ? all || isSetOn(resource, entry) : names.contains(entry.name()))
            .sorted(Comparator.comparing(ConfigEntry::name))
            .map(entry ->
                ConfigChange.row(resource, entry.name())
                    .with("source", source(entry))
                    .with("sensitive", entry.isSensitive())
                    .with("value", entry.isSensitive() ? null : entry.value()))
            .toList();
    Output output = format.open(streams);
    output.table(rows, "resourceType", "resourceName");
    output.noteIfEmpty(
        rows, "No config is set for " + label + (all ? "." : ". Add --all to see the defaults."));
    return ExitCode.OK;
  }

  private static boolean isSetOn(ConfigResource resource, ConfigEntry entry) {
    return switch (entry.source()) {
      case DYNAMIC_TOPIC_CONFIG, DYNAMIC_GROUP_CONFIG -> true;
      case DEFAULT_CONFIG -> false;
      default -> resource.type() == ConfigResource.Type.BROKER;
    };
  }

  /** Such as "dynamic-topic", "static-broker" or "default". */
  private static String source(ConfigEntry entry) {
    return entry.source().name().replace("_CONFIG", "").replace('_', '-').toLowerCase(Locale.ROOT);
  }
}
