package io.tidelog.cli.configs;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ConfigChange;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog configs unset}. */
@Command(
    name = "unset",
    description = {"Remove dynamic configs, so that their defaults apply again.", ""},
    footer = {"", "Example:", "  tidelog configs unset --topic orders retention.ms"})
final class ConfigsUnsetCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "1..*", paramLabel = "NAME", description = "The configs.")
  private List<String> names;

  @Mixin private ResourceOptions target;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ConfigsUnsetCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    ConfigChange change = new ConfigChange(target.resource(), Map.of(), names);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      target.requireExisting(admin);
      change.validate(admin);
      change.apply(admin, format.open(streams));
    }
    return ExitCode.OK;
  }
}
