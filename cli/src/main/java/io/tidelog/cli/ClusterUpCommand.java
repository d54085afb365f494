package io.tidelog.cli;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.node.Parts;
import io.tidelog.cli.serve.ServeSettings;
import io.tidelog.cli.serve.ServedConsole;
import io.tidelog.cli.serve.Serving;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.FeatureSpecs;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.metadata.Ids;
import io.tidelog.registry.RegistrySettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidelog cluster up}. */
@Command(
    name = "up",
    description = {
      "Run a cluster on this machine, in the foreground and in one process.",
      "",
      "The first run writes a settings file for each node into the directory. Later runs use those"
          + " files, and so can tidelog serve. SIGTERM or SIGINT (Ctrl-C) shuts all nodes down cleanly.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster up --nodes 3"})
final class ClusterUpCommand implements Callable<Integer> {
  private static final int MAX_NODES = 9;
  private static final int DEFAULT_NODES = 3;
  private static final int DEFAULT_PORT = 9092;
  private static final int MAX_PORT = 65_535;
  private static final String HOST = "127.0.0.1:";
  private static final Pattern HOST_AND_PORT = Pattern.compile("(.*:)([1-9]\\d{0,4})");

  private final Streams streams;
  private final StopRequest stop;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      description = "The number of brokers, 1 to 9 (default: 3).")
  private Integer nodes;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      defaultValue = "cluster-data",
      description = "The directory for all nodes (default: ${DEFAULT-VALUE}).")
  private Path data;

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "The port of node 1 (default: 9092). The other brokers and then the controllers take the following ports.")
  private Integer port;

  @Option(
      names = "--console",
      arity = "0..1",
      fallbackValue = ConsoleSettings.DEFAULT_ADDRESS,
      paramLabel = "HOST:PORT",
      description =
          "Serve the web console of node 1 here (default: 127.0.0.1:9080), and the others on the following ports.")
  private String console;

  @Option(
      names = "--registry",
      arity = "0..1",
      fallbackValue = RegistrySettings.DEFAULT_ADDRESS,
      paramLabel = "HOST:PORT",
      description =
          "Serve the schema registry of node 1 here (default: 127.0.0.1:8081), and the others on the following ports.")
  private String registry;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "A setting for all nodes, in this run. Repeatable.")
  private Map<String, String> set = new LinkedHashMap<>();

  ClusterUpCommand(Streams streams, StopRequest stop) {
    this.streams = streams;
    this.stop = stop;
  }

  @Override
  public Integer call() throws IOException {
    CountDownLatch asked = new CountDownLatch(1);
    stop.whenAsked(asked::countDown);
    if (!Files.exists(fileOf(1))) {
      writeSettings(nodes == null ? DEFAULT_NODES : nodes, port == null ? DEFAULT_PORT : port);
    }
    List<BrokerSettings> all = readSettings();
    try (Parts parts = new Parts()) {
      List<ServedConsole> consoles = new ArrayList<>();
      for (BrokerSettings settings : all) {
        if (Serving.wantsConsole(settings.explicit())) {
          ServedConsole served = new ServedConsole(settings);
          parts.add(served::close);
          consoles.add(served);
        } else {
          consoles.add(null);
        }
      }
      return run(all, consoles, asked);
    }
  }

  private int run(List<BrokerSettings> all, List<ServedConsole> consoles, CountDownLatch asked) {
    CompletableFuture<String> failure = new CompletableFuture<>();
    failure.thenRun(asked::countDown);
    // Each node waits for the quorum, so they start together.
    List<CompletableFuture<Broker>> starts =
        all.stream().map(settings -> onNewThread(() -> start(settings, asked, failure))).toList();
    List<Broker> running =
        starts.stream().map(CompletableFuture::join).filter(Objects::nonNull).toList();
    boolean isReady = running.size() == all.size();
    try {
      if (isReady) {
        running.forEach(node -> node.failure().thenAccept(failure::complete));
        IntStream.range(0, running.size())
            .filter(i -> consoles.get(i) != null)
            .forEach(i -> consoles.get(i).startRegistry(running.get(i)));
        streams
            .out()
            .printf(
                "Tidelog is ready at %s, data in %s%n",
                running.stream().map(node -> HOST + node.port()).collect(Collectors.joining(",")),
                data);
        streams.out().flush();
        IntStream.range(0, running.size())
            .mapToObj(
                i -> onNewThread(() -> serve(consoles.get(i), running.get(i), asked, failure)))
            .toList()
            .forEach(CompletableFuture::join);
      }
    } finally {
      running.stream()
          .map(node -> onNewThread(() -> close(node, failure)))
          .toList()
          .forEach(CompletableFuture::join);
    }
    if (failure.isDone()) {
      throw isReady
          ? CommandException.failed(failure.join())
          : CommandException.unreachable(failure.join());
    }
    return ExitCode.OK;
  }

  private static <T> CompletableFuture<T> onNewThread(Supplier<T> work) {
    return CompletableFuture.supplyAsync(
        work, task -> new Thread(task, "tidelog-cluster-up").start());
  }

  /** Null if it did not start. */
  private static Broker start(
      BrokerSettings settings, CountDownLatch asked, CompletableFuture<String> failure) {
    try {
      return Broker.start(settings, new Serving.Hooks(asked, null));
    } catch (BrokerStartException e) {
      if (asked.getCount() > 0) {
        failure.complete(ServeSettings.withCode(e.error(), e.getMessage()));
      }
    } catch (RuntimeException e) {
      failure.complete("A node did not start: " + e);
    }
    return null;
  }

  /** Returns when the cluster is to stop. The console is null if the node has none. */
  private static Void serve(
      ServedConsole console, Broker node, CountDownLatch asked, CompletableFuture<String> failure) {
    try {
      if (console == null) {
        asked.await();
      } else {
        console.serveUntil(asked, node);
      }
    } catch (CommandException | InterruptedException e) {
      failure.complete(e.getMessage());
    }
    return null;
  }

  /** No node stays to take the partitions over. */
  private static Void close(Broker node, CompletableFuture<String> failure) {
    try {
      node.closeWithoutHandover();
    } catch (IOException e) {
      failure.complete("Shutdown was not clean: " + e.getMessage());
    }
    return null;
  }

  private Path fileOf(int id) {
    return data.resolve("node-" + id + ".properties");
  }

  /** The file of node 1 is written last, so that an interrupted first run starts over. */
  private void writeSettings(int count, int firstPort) {
    int voters = count < DEFAULT_NODES ? 1 : DEFAULT_NODES;
    if (count < 1 || count > MAX_NODES) {
      throw CommandException.usage("--nodes is " + count + ", expected 1 to " + MAX_NODES + ".");
    }
    if (firstPort < 1 || firstPort > MAX_PORT + 1 - count - voters) {
      throw CommandException.usage(
          "--port is %d, expected the first of %d ports from 1 to %d."
              .formatted(firstPort, count + voters, MAX_PORT));
    }
    if (data.toAbsolutePath().toString().contains(",")) {
      throw CommandException.usage(
          "--data is " + data.toAbsolutePath() + ", but log.dirs cannot hold a path with a comma.");
    }
    Map<String, String> common = new TreeMap<>();
    String replicas = Integer.toString(Math.min(count, DEFAULT_NODES));
    String minIsr = count < DEFAULT_NODES ? "1" : "2";
    common.put("cluster.id", String.valueOf(Ids.next(new SplittableRandom())));
    common.put("tidelog.cluster.enable", "true");
    common.put("controller.listener.names", "CONTROLLER");
    common.put(
        "controller.quorum.voters",
        IntStream.rangeClosed(1, voters)
            .mapToObj(id -> id + "@" + HOST + (firstPort + count + id - 1))
            .collect(Collectors.joining(",")));
    common.put("default.replication.factor", replicas);
    common.put("offsets.topic.replication.factor", replicas);
    common.put("transaction.state.log.replication.factor", replicas);
    common.put("min.insync.replicas", minIsr);
    common.put("transaction.state.log.min.isr", minIsr);
    for (int id = count; id >= 1; id--) {
      Map<String, String> settings = new TreeMap<>(common);
      String controller = ",CONTROLLER://" + HOST + (firstPort + count + id - 1);
      settings.put("node.id", Integer.toString(id));
      settings.put("process.roles", id <= voters ? "broker,controller" : "broker");
      settings.put(
          "listeners",
          "PLAINTEXT://" + HOST + (firstPort + id - 1) + (id <= voters ? controller : ""));
      settings.put("log.dirs", data.toAbsolutePath().resolve("node-" + id).toString());
      ClusterGrowCommand.write(fileOf(id), ClusterGrowCommand.asProperties(settings));
    }
  }

  /** The options for one node. Each node needs its own port for each listener. */
  private Map<String, String> settingsFor(int id) {
    Map<String, String> settings = new LinkedHashMap<>(set);
    if (console != null) {
      settings.put(ConsoleSettings.ADDRESS, console);
    }
    if (registry != null) {
      settings.put(RegistrySettings.ADDRESS, registry);
    }
    for (String name : FeatureSpecs.addresses()) {
      Matcher address = HOST_AND_PORT.matcher(settings.getOrDefault(name, ""));
      if (address.matches()) {
        settings.put(name, address.group(1) + (Integer.parseInt(address.group(2)) + id - 1));
      }
    }
    return settings;
  }

  private List<BrokerSettings> readSettings() {
    List<BrokerSettings> all = new ArrayList<>();
    for (int id = 1; Files.exists(fileOf(id)); id++) {
      all.add(ClusterGrowCommand.read(fileOf(id).toString(), null, null, settingsFor(id)));
    }
    String listeners = all.get(0).explicit().getOrDefault("listeners", "") + ",";
    if ((nodes != null && nodes != all.size())
        || (port != null && !listeners.contains(":" + port + ","))) {
      throw CommandException.usage(
          "%s holds a cluster of %d node(s) with other options. Leave out --nodes and --port, or choose another directory with --data."
              .formatted(data, all.size()));
    }
    return all;
  }
}
