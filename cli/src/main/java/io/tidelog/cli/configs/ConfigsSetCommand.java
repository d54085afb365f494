package io.tidelog.cli.configs;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ConfigChange;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog configs set}. */
@Command(
    name = "set",
    description = {"Set configs while the broker runs. Either all are set or none.", ""},
    footer = {
      "",
      "Examples:",
      "  tidelog configs set --topic orders cleanup.policy=compact,delete",
      "  tidelog configs set --broker-defaults log.retention.ms=86400000"
    })
final class ConfigsSetCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "1..*", paramLabel = "NAME=VALUE", description = "The configs.")
  private Map<String, String> configs;

  @Mixin private ResourceOptions target;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ConfigsSetCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    ConfigChange change = new ConfigChange(target.resource(), configs, List.of());
    broker.hideSecretsOf(configs);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      target.requireExisting(admin);
      Output output = format.open(streams);
      change.apply(admin, output);
      String deadLetters = configs.getOrDefault("errors.deadletterqueue.topic.name", "").trim();
      if (!deadLetters.isEmpty()) {
        DeadLetterCheck.whyUnusable(admin, deadLetters)
            .ifPresent(why ->
                output.note(
                    "warning: no dead letter can be written yet, so rejected records stay unfinished: "
                        + why));
      }
    }
    return ExitCode.OK;
  }
}
