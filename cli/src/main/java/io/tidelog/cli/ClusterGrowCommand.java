package io.tidelog.cli;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.ClusterGrowth;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.NioDisk;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster grow}. */
@Command(
    name = "grow",
    description = {
      "Make a stopped single node the first node of a cluster.",
      "",
      "It prints the settings to add to the node's file. The topics and their records stay where they"
          + " are. An interrupted run can be repeated.",
      ""
    },
    footer = {
      "",
      "Example:",
      "  tidelog cluster grow server.properties --controller node1:9093 --execute"
    })
final class ClusterGrowCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "0..1", paramLabel = "FILE", description = "The node's settings file.")
  private String file;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The data directory, as for tidelog serve.")
  private String data;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "The address for clients and other brokers, as for tidelog serve.")
  private String listen;

  @Option(
      names = "--controller",
      required = true,
      paramLabel = "HOST:PORT",
      description = "The address at which other nodes will reach its controller.")
  private String controller;

  @Mixin private ExecuteOption execute;

  ClusterGrowCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    BrokerSettings single = read(file, data, listen, Map.of());
    Map<String, String> settings;
    try {
      ClusterGrowth growth = new ClusterGrowth(new NioDisk(), single, controller);
      if (execute.isSet()) {
        growth.run();
      }
      settings = new TreeMap<>(growth.settings());
    } catch (InvalidSettingException e) {
      throw CommandException.usage(ServeSettings.withCode(e.error(), e.getMessage()));
    } catch (BrokerStartException e) {
      throw CommandException.unreachable(ServeSettings.withCode(e.error(), e.getMessage()));
    } catch (IOException e) {
      throw CommandException.failed(e.getMessage());
    }
    if (data != null) {
      settings.put("log.dirs", single.dataDirectories().get(0).toAbsolutePath().toString());
    }
    streams.out().print(asProperties(settings));
    Output output = new Output(streams, false);
    execute.noteDryRun(output, "record this node as the first voter");
    if (execute.isSet()) {
      output.note(
          "Start the node with these settings. A further node needs the same with its own node.id, listeners, advertised.listeners and log.dirs."
              + " Then run tidelog cluster rebalance --replication-factor 3 --execute, and raise min.insync.replicas (see docs/operate/cluster.md).");
    }
    return ExitCode.OK;
  }

  /** The settings that {@code tidelog serve} would have with these options. */
  static BrokerSettings read(String file, String data, String listen, Map<String, String> set) {
    return new ServeSettings(
            new ServeOptions(data, listen, file, set, false, null, null, null, false, null),
            Map.of())
        .resolve();
  }

  /** The lines of a settings file. */
  static String asProperties(Map<String, String> settings) {
    StringBuilder lines = new StringBuilder();
    settings.forEach(
        (name, value) ->
            lines
                .append(name)
                .append('=')
                .append(value.replace("\\", "\\\\").replace("\n", "\\n"))
                .append('\n'));
    return lines.toString();
  }
}
