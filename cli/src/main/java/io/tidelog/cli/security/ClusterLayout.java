package io.tidelog.cli.security;

import static io.tidelog.cli.security.InitFiles.DATA;
import static io.tidelog.cli.security.InitFiles.escaped;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.SettingsFile;
import io.tidelog.security.certificate.CertifiedKey;
import io.tidelog.storage.text.Escape;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The nodes of a cluster that {@code tidelog init} sets up, and the text of their settings. The
 * constructor validates it, whether it comes from options or from {@link #FILE}.
 *
 * <p>The nodes log in by certificate. The quorum stores the SCRAM users, so controllers cannot use
 * SCRAM, and a PLAIN password would be a second super user on any listener that takes it.
 *
 * <ul>
 *   <li>All nodes' certificates have the same subject. A new node then needs no change of {@code
 *       super.users}, which would take a restart of all others.
 *   <li>That subject maps to a name outside ASCII. {@code super.users} holds for all listeners, and
 *       a SCRAM login can carry any ASCII name.
 *   <li>One PEM file holds a node's key and certificate, so that one rename renews both. A password
 *       would be stored beside it, so it has none.
 *   <li>The administrator is a SCRAM user in {@code bootstrap.checkpoint}, so that password is in
 *       no node's files and can be changed.
 * </ul>
 *
 * @param hosts in the order of their node ids, from 1
 * @param controllers those of the hosts that are also controllers; the first starts the quorum
 * @param port for clients; the next is for controllers, and with security the third for brokers
 * @param admin the super user; null without security
 * @param installDirectory where a node's directory is on its host; null for where it is written
 */
record ClusterLayout(
    String clusterId,
    List<String> hosts,
    List<String> controllers,
    int port,
    String admin,
    Path installDirectory) {
  static final String FILE = "init.properties";
  static final String NODE_KEY = "node.pem";
  static final String AUTHORITY = "authority.pem";
  static final int REPLICAS = 3;

  /** The same for all nodes, so that a new node needs no change of the others' super.users. */
  static final String NODE_SUBJECT = "CN=tidelog-node";

  /** As a settings file escapes it. No SCRAM user can log in with it, because it is not ASCII. */
  private static final String NODE_USER = "tidelog\\u00b7node";

  private static final int MAX_NODES = 1000;

  ClusterLayout {
    requireDistinct(hosts);
    requireDistinct(controllers);
    for (String host : hosts) {
      InitFiles.requireHost("a node", host);
      if (host.matches("[0-9.]+") && !host.matches(CertifiedKey.IPV4)) {
        throw CommandException.usage(
            "a node is \"" + host + "\", expected hosts, as in --nodes node1,node2,node3");
      }
    }
    if (hosts.size() < REPLICAS || hosts.size() > MAX_NODES) {
      throw CommandException.usage(
          "the cluster has %d node(s), expected %d to %d; fewer cannot survive the loss of one"
              .formatted(hosts.size(), REPLICAS, MAX_NODES));
    }
    if (controllers.size() < REPLICAS || !hosts.containsAll(controllers)) {
      throw CommandException.usage(
          "the controllers are %s, expected at least %d of the nodes"
              .formatted(Escape.of(String.join(",", controllers)), REPLICAS));
    }
    if (hosts.stream().map(ClusterLayout::isLoopback).distinct().count() > 1) {
      throw CommandException.usage(
          "only some of the nodes have a loopback address, at which the others cannot reach them");
    }
    int lastPort = InitFiles.MAX_PORT - (admin == null ? 1 : 2);
    if (port < 1 || port > lastPort) {
      throw CommandException.usage("--port is " + port + ", expected 1 to " + lastPort);
    }
    if (admin != null) {
      InitFiles.requireAdmin(admin);
    }
    if (installDirectory != null) {
      if (!installDirectory.isAbsolute()) {
        throw CommandException.usage(
            "--install-dir is " + installDirectory + ", expected an absolute path");
      }
      InitFiles.requireNoComma(installDirectory);
    }
  }

  static void requireDistinct(List<String> hosts) {
    Set<String> seen = new HashSet<>();
    for (String host : hosts) {
      if (!seen.add(host)) {
        throw CommandException.usage(
            Escape.of(host) + " is listed twice; each node needs its own host");
      }
    }
  }

  private static boolean isLoopback(String host) {
    return InitFiles.LOOPBACK.contains(host) || host.matches("127[0-9.]+");
  }

  /** Reads what {@link #text} wrote. */
  static ClusterLayout read(Path directory) {
    Path file = directory.resolve(FILE);
    try {
      Map<String, String> values = SettingsFile.read(file);
      if (!values.getOrDefault("cluster.id", "").matches("[\\w-]+")) {
        throw CommandException.usage("it has no valid cluster.id");
      }
      return new ClusterLayout(
          values.get("cluster.id"),
          ClusterSettings.items(values.getOrDefault("nodes", "")),
          ClusterSettings.items(values.getOrDefault("controllers", "")),
          Integer.parseInt(values.getOrDefault("port", "")),
          values.get("admin"),
          values.containsKey("install.dir") ? Path.of(values.get("install.dir")) : null);
    } catch (NoSuchFileException e) {
      throw CommandException.unreachable(
          file + " does not exist; name the directory that `tidelog init --nodes` wrote");
    } catch (IOException e) {
      throw CommandException.unreachable(file + " cannot be read: " + e);
    } catch (CommandException | IllegalArgumentException e) {
      throw CommandException.usage(file + " is invalid: " + e.getMessage());
    }
  }

  String text() {
    return """
    # For tidelog init --add-node and --renew. No node reads this file.
    cluster.id=%s
    # A node's position is its node.id.
    nodes=%s
    controllers=%s
    port=%d
    """
            .formatted(clusterId, String.join(",", hosts), String.join(",", controllers), port)
        + (admin == null ? "" : "admin=" + admin + "\n")
        + (installDirectory == null ? "" : "install.dir=" + escaped(installDirectory) + "\n");
  }

  /** A host that is already a node keeps its id. */
  ClusterLayout with(List<String> moreHosts, List<String> moreControllers) {
    return new ClusterLayout(
        clusterId,
        Stream.concat(hosts.stream(), moreHosts.stream()).distinct().toList(),
        Stream.concat(controllers.stream(), moreControllers.stream()).distinct().toList(),
        port,
        admin,
        installDirectory);
  }

  boolean isSecure() {
    return admin != null;
  }

  boolean isLocal() {
    return isLoopback(hosts.get(0));
  }

  /** The name of a node's directory. For scp, a colon would end a host name. */
  static String directoryOf(String host) {
    return host.replace(':', '_');
  }

  /** Where a node's directory is on its host, if it is written into this directory. */
  Path installed(Path directory, String host) {
    return installDirectory == null
        ? directory.toAbsolutePath().normalize().resolve(directoryOf(host))
        : installDirectory;
  }

  String brokers() {
    return addresses(hosts, port);
  }

  /** The controller addresses of those of these hosts that are controllers. */
  String controllersAmong(List<String> some) {
    return addresses(some.stream().filter(controllers::contains).toList(), port + 1);
  }

  private static String addresses(List<String> hosts, int port) {
    return hosts.stream()
        .map(host -> InitFiles.address(host, port))
        .collect(Collectors.joining(","));
  }

  /**
   * The settings of a node.
   *
   * @param home its directory on its host
   * @param holdsAdmin whether its data directory comes with the first user
   */
  String server(String host, Path home, boolean holdsAdmin, String quorum) {
    boolean isController = controllers.contains(host);
    String listeners =
        (isSecure() ? "SASL_SSL://" : "PLAINTEXT://")
            + InitFiles.address(host, port)
            + (isController ? ",CONTROLLER://" + InitFiles.address(host, port + 1) : "")
            + (isSecure() ? ",INTERNAL://" + InitFiles.address(host, port + 2) : "");
    return """
    # Tidelog uses the names of Kafka's server.properties.
    cluster.id=%s
    node.id=%d
    process.roles=%s
    %slog.dirs=%s

    # To listen on all interfaces, remove the host from listeners only.
    listeners=%s
    advertised.listeners=%s

    controller.listener.names=CONTROLLER
    controller.quorum.bootstrap.servers=%s
    %s
    # A new topic takes acks=all with one node down, and never with a single copy.
    default.replication.factor=%d
    min.insync.replicas=%d
    %s%s\
    """
        .formatted(
            clusterId,
            hosts.indexOf(host) + 1,
            isController ? "broker,controller" : "broker",
            holdsAdmin
                ? "# This directory already holds the first user. If you change the path, move it there.\n"
                : "",
            escaped(home.resolve(DATA)),
            listeners,
            listeners,
            quorum,
            isController ? "controller.quorum.auto.join.enable=true\n" : "",
            REPLICAS,
            REPLICAS - 1,
            InitFiles.TOPIC_DEFAULTS,
            isSecure() ? security(home, isController) : "");
  }

  /** Nodes know each other by certificate, which the clients' listener takes for no login. */
  private String security(Path home, boolean isController) {
    return """

    # TLS. Renew the certificate with: tidelog init --renew
    ssl.keystore.type=PEM
    ssl.keystore.location=%s
    ssl.truststore.type=PEM
    ssl.truststore.location=%s

    # INTERNAL and CONTROLLER admit only nodes, by their certificates.
    listener.security.protocol.map=SASL_SSL:SASL_SSL,INTERNAL:SSL,CONTROLLER:SSL
    inter.broker.listener.name=INTERNAL
    listener.name.internal.ssl.client.auth=required
    %s# The nodes' user name is not ASCII, so that no SCRAM user can log in with it.
    ssl.principal.mapping.rules=RULE:^%s$/%s/,DEFAULT
    %s\
    """
        .formatted(
            escaped(home.resolve(NODE_KEY)),
            escaped(home.resolve(AUTHORITY)),
            isController ? "listener.name.controller.ssl.client.auth=required\n" : "",
            NODE_SUBJECT,
            NODE_USER,
            InitFiles.logins("User:" + admin + ";User:" + NODE_USER));
  }
}
