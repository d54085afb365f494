package io.tidelog.cli.security;

import static io.tidelog.cli.security.InitFiles.CLIENT;
import static io.tidelog.cli.security.InitFiles.MAX_PORT;
import static io.tidelog.cli.security.InitFiles.SERVER;

import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.ShellWords;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.metadata.Ids;
import io.tidelog.storage.text.Escape;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tidelog init}. */
@Command(
    name = "init",
    description = {
      "Write the settings for a new broker or cluster.",
      "",
      "With --nodes it writes a directory for each node, to be copied to its host. With --secure it"
          + " also creates certificates, an admin user with a random password, and a client"
          + " properties file for that user. Only --renew and --add-node change a node's files.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog init",
      "  tidelog init --secure --host broker.example.com /etc/tidelog",
      "  tidelog init --secure --nodes node1,node2,node3 --install-dir /var/lib/tidelog cluster",
      "  tidelog init --add-node node4 cluster",
      "  tidelog init --renew cluster"
    })
public final class InitCommand implements Callable<Integer> {
  private static final int MAX_DAYS = 3650;
  private static final String OPEN_TO_ALL =
      "Anyone who can reach this port can read and change everything. See --secure.";

  private final InstantSource clock;
  private final Streams streams;

  @Parameters(
      arity = "0..1",
      paramLabel = "DIR",
      description = "Where to write (default: the current directory). It is created if needed.")
  private Path directory = Path.of("");

  @Option(names = "--secure", description = "Use TLS, SCRAM logins and ACLs.")
  private boolean secure;

  @Option(
      names = "--allow-insecure",
      description = "Without --secure: accept that other hosts can connect without a login.")
  private boolean allowsInsecure;

  @Option(
      names = "--host",
      paramLabel = "NAME",
      split = ",",
      description =
          "A name or address by which clients reach a single node (default: 127.0.0.1, this machine"
              + " only). The first is advertised; all are in the certificate. Repeatable.")
  private List<String> hosts = new ArrayList<>();

  @Option(
      names = "--port",
      paramLabel = "PORT",
      description =
          "The port for clients (default: 9092). A cluster also takes the next one, and with --secure the next two.")
  private int port = 9092;

  @Option(
      names = "--admin",
      paramLabel = "NAME",
      description = "The name of the super user (default: admin).")
  private String admin = "admin";

  @Option(
      names = "--nodes",
      paramLabel = "HOST",
      split = ",",
      description = "Set up a cluster on these hosts, at least three.")
  private List<String> nodes;

  @Option(
      names = "--add-node",
      paramLabel = "HOST",
      split = ",",
      description = "Write the directory of one more node for the cluster in DIR.")
  private List<String> addedNodes;

  @Option(
      names = "--controllers",
      paramLabel = "HOST",
      split = ",",
      description =
          "The new nodes that are also controllers (default: the first three of --nodes, none of --add-node).")
  private List<String> controllers;

  @Option(
      names = "--install-dir",
      paramLabel = "DIR",
      description =
          "Where each node's directory will be on its host (default: the path at which it is written).")
  private Path installDirectory;

  @Option(
      names = "--renew",
      description = "Give each node of the cluster in DIR a new key and certificate.")
  private boolean renews;

  @Option(
      names = "--days",
      paramLabel = "N",
      description = "How long the nodes' new certificates are valid, 1 to 3650 (default: 730).")
  private int days = 730;

  @Mixin private OutputOptions format;
  @Spec private CommandSpec spec;

  public InitCommand(InstantSource clock, Streams streams) {
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    InitFiles.requireNoComma(directory);
    Output out = format.open(streams);
    if (nodes != null) {
      allowOnly(
          "with --nodes",
          "--nodes --controllers --secure --allow-insecure --port --admin --install-dir --days");
      newCluster(out);
    } else if (addedNodes != null) {
      allowOnly("with --add-node", "--add-node --controllers --days");
      addNodes(out);
    } else if (renews) {
      allowOnly("with --renew", "--renew --days");
      renew(out);
    } else {
      allowOnly("without --nodes", "--secure --allow-insecure --host --port --admin");
      singleNode(out);
    }
    return ExitCode.OK;
  }

  /** An option that was ignored would leave something other than what was asked for. */
  private void allowOnly(String form, String options) {
    for (OptionSpec given : spec.commandLine().getParseResult().matchedOptions()) {
      if (!List.of((options + " --json").split(" ", -1)).contains(given.longestName())) {
        throw CommandException.usage(given.longestName() + " cannot be used " + form);
      }
    }
  }

  private void requireChoiceOfSecurity(boolean isLocal) {
    if (secure && allowsInsecure) {
      throw CommandException.usage("--allow-insecure cannot be used with --secure");
    } else if (!secure && !allowsInsecure && !isLocal) {
      throw CommandException.usage(
          "anyone who can reach these hosts could read and change everything; add --secure for TLS, logins and ACLs, or --allow-insecure on a network that you trust");
    }
  }

  private void singleNode(Output out) {
    hosts.forEach(host -> InitFiles.requireHost("--host", host));
    if (port < 1 || port > MAX_PORT) {
      throw CommandException.usage("--port is " + port + ", expected 1 to " + MAX_PORT);
    }
    InitFiles.requireAdmin(admin);
    SingleNodeInit init = new SingleNodeInit(directory, hosts, port, secure ? admin : null);
    requireChoiceOfSecurity(init.isLocal());
    List<String> written = init.write(clock);
    String connection =
        secure ? clientOption() : "--bootstrap-server " + ShellWords.of(init.address());
    report(
        out,
        Row.of("init"),
        written,
        "Start the broker, then connect from another terminal:",
        List.of(
            "tidelog serve " + ShellWords.of(directory.resolve(SERVER)),
            "tidelog topics list " + connection));
    if (!secure && !init.isLocal()) {
      out.note(OPEN_TO_ALL);
    }
  }

  private void newCluster(Output out) {
    List<String> all = normalized(nodes);
    if (!secure && spec.commandLine().getParseResult().hasMatchedOption("--admin")) {
      throw CommandException.usage("--admin cannot be used without --secure");
    }
    ClusterLayout layout =
        new ClusterLayout(
            Ids.next(new SecureRandom()).toString(),
            all,
            controllers == null
                ? all.stream().limit(ClusterLayout.REPLICAS).toList()
                : normalized(controllers),
            port,
            secure ? admin : null,
            installDirectory);
    ClusterInit init = initOf(layout);
    requireChoiceOfSecurity(layout.isLocal());
    reportNodes(out, init, init.create(), layout, all);
    if (secure) {
      out.note(
          "Keep %s and %s secret, and off the nodes. The key is needed to add a node and to renew certificates."
              .formatted(directory.resolve(ClusterInit.AUTHORITY_KEY), directory.resolve(CLIENT)));
    } else if (!layout.isLocal()) {
      out.note(OPEN_TO_ALL);
    }
  }

  private void addNodes(Output out) {
    List<String> added = normalized(addedNodes);
    ClusterLayout.requireDistinct(added);
    List<String> voters = controllers == null ? List.of() : normalized(controllers);
    if (!added.containsAll(voters)) {
      throw CommandException.usage("--controllers may name only hosts of --add-node");
    }
    ClusterLayout layout = ClusterLayout.read(directory).with(added, voters);
    ClusterInit init = initOf(layout);
    reportNodes(out, init, init.add(added), layout, added);
    init.notesOnAdded().forEach(out::note);
    List<String> ids = added.stream().map(host -> "" + (layout.hosts().indexOf(host) + 1)).toList();
    out.note(
        "Then move partitions there: tidelog cluster add-node %s --execute %s"
            .formatted(String.join(" ", ids), clientOption()));
    String addresses = layout.controllersAmong(added);
    if (!addresses.isEmpty()) {
      out.note(
          "On every other node's host, add %s to controller.quorum.bootstrap.servers, or copy its new %s there. No restart is needed."
              .formatted(addresses, SERVER));
    }
  }

  private void renew(Output out) {
    ClusterLayout layout = ClusterLayout.read(directory);
    if (!layout.isSecure()) {
      throw CommandException.usage(
          "this cluster was set up without --secure, so it has no certificates");
    }
    ClusterInit init = initOf(layout);
    List<String> written = init.renew();
    List<String> skipped = init.absentHosts();
    report(
        out,
        Row.of("init").with("certificatesExpire", init.expiry()).with("skipped", skipped),
        written,
        "Put each file in the place of the old one on its host. No restart is needed.",
        List.of());
    noteExpiry(out, init);
    if (!skipped.isEmpty()) {
      out.note(
          "Not renewed, because they have no directory here: %s. For one that is still a node, create its directory and renew again."
              .formatted(String.join(", ", skipped)));
    }
  }

  private ClusterInit initOf(ClusterLayout layout) {
    if (days < 1 || days > MAX_DAYS) {
      throw CommandException.usage("--days is " + days + ", expected 1 to " + MAX_DAYS);
    }
    if (!layout.isSecure() && spec.commandLine().getParseResult().hasMatchedOption("--days")) {
      throw CommandException.usage("--days cannot be used for a cluster without --secure");
    }
    return new ClusterInit(directory, layout, clock, Duration.ofDays(days));
  }

  private static List<String> normalized(List<String> hosts) {
    return hosts.stream().map(host -> host.strip().toLowerCase(Locale.ROOT)).toList();
  }

  private void reportNodes(
      Output out,
      ClusterInit init,
      List<String> written,
      ClusterLayout layout,
      List<String> added) {
    List<String> next = new ArrayList<>();
    for (String host : added) {
      next.add(
          "tidelog serve %s   # node %d, on %s"
              .formatted(
                  ShellWords.of(layout.installed(directory, host).resolve(SERVER)),
                  layout.hosts().indexOf(host) + 1,
                  host));
    }
    next.add("tidelog health " + clientOption());
    report(
        out,
        Row.of("init")
            .with("clusterId", layout.clusterId())
            .with("certificatesExpire", init.expiry()),
        written,
        "Copy each node's directory to %s on its host, start it there, and check the cluster:"
            .formatted(
                layout.installDirectory() == null ? "the same path" : layout.installDirectory()),
        next);
    noteExpiry(out, init);
  }

  private static void noteExpiry(Output out, ClusterInit init) {
    if (init.expiry() != null) {
      out.note(
          "The new certificates expire at %s%s."
              .formatted(init.expiry(), init.isCutShort() ? ", and so does their authority" : ""));
    }
  }

  private void report(Output out, Row row, List<String> names, String advice, List<String> next) {
    List<String> written = names.stream().map(name -> directory.resolve(name).toString()).toList();
    out.result(
        row.with("files", written).with("next", next), "Wrote " + String.join(", ", written));
    if (!out.isJson()) {
      streams.out().println("\n" + Escape.of(advice));
      next.forEach(command -> streams.out().println("  " + Escape.of(command)));
    }
  }

  private String clientOption() {
    return "--command-config " + ShellWords.of(directory.resolve(CLIENT));
  }
}
