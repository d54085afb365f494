package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.node.ClusterGrowth;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.serve.ServeOptions;
import io.tidelog.cli.serve.ServeSettings;
import io.tidelog.cli.serve.SimpleLogging;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.SettingsFile;
import io.tidelog.disk.NewDirectory;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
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
      "With --add-nodes, it writes a settings file for this node and for each new one, with three"
          + " replicas as the default. Without, it prints the settings to add to this node's file."
          + " The topics and their records stay where they are. An interrupted run can be repeated.",
      ""
    },
    footer = {
      "",
      "Example:",
      "  tidelog cluster grow server.properties --controller node1:9093 --add-nodes node2,node3 --execute"
    })
final class ClusterGrowCommand implements Callable<Integer> {
  /**
   * Loggers that warn of normal steps: a single node has written no quorum-state, and a controller
   * becomes active.
   */
  private static final List<String> ERROR_ONLY_LOGGERS =
      List.of("org.apache.kafka.raft.QuorumState", "org.apache.kafka.controller.QuorumController");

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

  @Option(
      names = "--add-nodes",
      split = ",",
      paramLabel = "HOST",
      description = "The hosts of the two new nodes, which use this node's ports.")
  private List<String> newHosts;

  @Option(
      names = "--out",
      paramLabel = "DIR",
      defaultValue = "cluster",
      description = "Where --add-nodes writes HOST/server.properties (default: ${DEFAULT-VALUE}).")
  private Path out;

  @Option(
      names = "--allow-insecure",
      description = "Accept that other hosts can connect to the controller without a login.")
  private boolean allowsInsecure;

  @Mixin private ExecuteOption execute;

  ClusterGrowCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    for (String logger : ERROR_ONLY_LOGGERS) {
      System.getProperties().putIfAbsent(SimpleLogging.PREFIX + "log." + logger, "error");
    }
    BrokerSettings single = read(file, data, listen, Map.of());
    Output output = new Output(streams, false);
    try {
      ClusterGrowth growth = new ClusterGrowth(new NioDisk(), single, controller);
      if (!allowsInsecure && growth.opensNode()) {
        throw CommandException.usage(
            "anyone who can reach %s could control this node, which is now closed to them; give the controller's listener SASL or client certificates (see docs/secure/authentication.md), or add --allow-insecure on a network that you trust"
                .formatted(controller));
      }
      if (newHosts == null) {
        printSettings(single, growth, output);
      } else {
        writeFiles(single, growth, output);
      }
    } catch (InvalidSettingException e) {
      throw CommandException.usage(ServeSettings.withCode(e.error(), e.getMessage()));
    } catch (BrokerStartException e) {
      throw CommandException.unreachable(ServeSettings.withCode(e.error(), e.getMessage()));
    } catch (IOException e) {
      throw CommandException.failed(e.getMessage());
    }
    return ExitCode.OK;
  }

  private void printSettings(BrokerSettings single, ClusterGrowth growth, Output output)
      throws IOException {
    if (execute.isSet()) {
      growth.run();
    }
    Map<String, String> settings = new TreeMap<>(growth.settings());
    if (data != null) {
      settings.put("log.dirs", dataDirectories(single));
    }
    streams.out().print(asProperties(settings));
    output.note(
        "With only these settings, min.insync.replicas stays at 1. Run this command with --add-nodes to get complete files for three nodes (see docs/operate/nodes.md).");
    execute.noteDryRun(output, "record this node as the first voter");
  }

  private void writeFiles(BrokerSettings single, ClusterGrowth growth, Output output)
      throws IOException {
    // As written, so that a reference to a config provider does not become its secret.
    Map<String, String> first =
        new TreeMap<>(file == null ? Map.of() : SettingsFile.read(Path.of(file)));
    if (listen != null) {
      first.remove("advertised.listeners");
    }
    first.putAll(growth.settings());
    first.put("log.dirs", dataDirectories(single));
    Map<Path, String> files = new LinkedHashMap<>();
    List<Row> rows = new ArrayList<>();
    List<String> ids = new ArrayList<>();
    var nodes = GrownSettings.of(first, newHosts, out.toAbsolutePath()).entrySet();
    for (var node : nodes) {
      Map<String, String> settings = node.getValue();
      Path path = out.resolve(node.getKey()).resolve("server.properties");
      String text = asProperties(settings);
      if (Files.exists(path) && !Files.readString(path).equals(text)) {
        throw CommandException.usage(
            path + " exists and has other settings. Remove it, or choose another --out.");
      }
      ids.add(Integer.toString(BrokerSettings.of(settings).nodeId().orElseThrow()));
      files.put(path, text);
      rows.add(
          Row.of("node")
              .with("nodeId", Integer.valueOf(settings.get("node.id")))
              .with("host", node.getKey())
              .with("file", path.toString())
              .with("data", settings.get("log.dirs")));
    }
    output.table(rows);
    execute.noteDryRun(output, "record this node as the first voter and write these files");
    if (execute.isSet()) {
      growth.runForThreeNodes();
      files.forEach(ClusterGrowCommand::write);
      var grown = nodes.iterator().next();
      output.note(
          "Start each node with its new file, this one too. Then run: tidelog cluster add-node %s %s --replication-factor 3 --bootstrap-server %s --execute"
              .formatted(
                  ids.get(1),
                  ids.get(2),
                  GrownSettings.bootstrapServer(grown.getKey(), grown.getValue())));
    }
  }

  /** Writes a settings file durably. It is private, because settings may hold passwords. */
  static void write(Path path, String text) {
    try {
      NewDirectory.createDurably(new NioDisk(), path.toAbsolutePath().getParent());
      OperatingSystem.writePrivate(path, text.getBytes(UTF_8));
    } catch (IOException e) {
      throw CommandException.failed(
          "%s could not be written (%s). Run this command again.".formatted(path, e));
    }
  }

  private static String dataDirectories(BrokerSettings single) {
    return single.dataDirectories().stream()
        .map(directory -> directory.toAbsolutePath().toString())
        .collect(Collectors.joining(","));
  }

  /** The settings that {@code tidelog serve} would have with these options. */
  static BrokerSettings read(String file, String data, String listen, Map<String, String> set) {
    return new ServeSettings(
            new ServeOptions(
                data, listen, file, set, false, null, null, null, false, null, null, null, false),
            Map.of(),
            null)
        .resolve();
  }

  /** The lines of a settings file. */
  static String asProperties(Map<String, String> settings) {
    StringBuilder lines = new StringBuilder();
    settings.forEach((name, value) ->
        lines
            .append(name)
            .append('=')
            .append(value.replace("\\", "\\\\").replace("\n", "\\n"))
            .append('\n'));
    return lines.toString();
  }
}
