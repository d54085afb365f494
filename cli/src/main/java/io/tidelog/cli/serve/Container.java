package io.tidelog.cli.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cli.security.FirstUsers;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.BitnamiConflicts;
import io.tidelog.config.BitnamiVariables;
import io.tidelog.config.GivenSettings;
import io.tidelog.config.IgnoredSettings;
import io.tidelog.disk.OperatingSystem;
import io.tidelog.metrics.snapshot.Health;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What {@code serve} does for the variables of a container image, besides reading them as settings.
 * Some of it applies only inside Tidelog's image, whose scripts set {@value #ROOT}.
 */
final class Container {
  /** Empty in the image. Tests lay out the same tree in a directory. */
  static final String ROOT = "TIDELOG_IMAGE_ROOT";

  private static final Logger LOG = LoggerFactory.getLogger(Serving.class);
  private static final String VOLUME = "var/lib/kafka/data";

  /** The default of apache/kafka, which rejects a volume with another id. */
  private static final String CLUSTER_ID = "5L6g3nShT-eMCtK--X86sw";

  /**
   * The default data directories of other images, each with the places to mount a volume for it.
   */
  private static final List<List<String>> OTHER_VOLUMES =
      List.of(
          List.of("bitnami/kafka/data", "bitnami/kafka", "bitnami"),
          List.of("tmp/kraft-combined-logs"),
          List.of("tmp/kafka-logs"));

  /** Writable under any user id and with a read-only root, and empty in each new container. */
  private static final String STATE = "dev/shm";

  private static final String AUTHORIZER = "authorizer.class.name";
  private static final String STANDARD_AUTHORIZER =
      "org.apache.kafka.metadata.authorizer.StandardAuthorizer";
  private static final List<String> ZOOKEEPER_AUTHORIZERS =
      List.of("kafka.security.authorizer.AclAuthorizer", "kafka.security.auth.SimpleAclAuthorizer");

  /** Kafka with ZooKeeper numbers the brokers that have no id from here. */
  private static final int FIRST_GENERATED_ID = 1001;

  private static final Pattern ADD_SCRAM =
      Pattern.compile(
          "(?m)^(SCRAM-SHA-(?:256|512))=\\[name=\"?([^,\"]+)\"?,password=\"?(.*?)\"?]$");

  private final Map<String, String> environment;
  private final boolean isImage;
  private final Path root;
  private final InstantSource clock;
  private BitnamiVariables bitnami;

  Container(Map<String, String> environment, InstantSource clock) {
    this.environment = environment;
    this.isImage = environment.containsKey(ROOT);
    this.root = Path.of(environment.getOrDefault(ROOT, "") + "/");
    this.clock = clock;
  }

  /** Bitnami's image ignores the variables beside its mounted file. Here they override the file. */
  void checkOverrides(Path file, GivenSettings ofFile, GivenSettings variables) {
    if (isBitnamis(file)) {
      try {
        // A default of the file must not give way to a variable either.
        Map<String, String> values = new HashMap<>(ofFile.values());
        values.putIfAbsent("listener.security.protocol.map", "");
        if (values.containsKey(AUTHORIZER)) {
          values.putIfAbsent("allow.everyone.if.no.acl.found", "false");
        }
        BitnamiConflicts.check(values, file.toString(), variables);
      } catch (IllegalArgumentException e) {
        throw CommandException.usage(
            ServeSettings.withCode(StartupError.INVALID_SETTING, e.getMessage()));
      }
    }
  }

  /** The entry script resolves links, such as those of a Kubernetes ConfigMap. */
  private boolean isBitnamis(Path file) {
    for (String prefix : List.of("", "opt/")) {
      try {
        if (Files.isSameFile(
            file, root.resolve(prefix + "bitnami/kafka/config/server.properties"))) {
          return true;
        }
      } catch (IOException absent) {
        // The other directory may have it.
      }
    }
    return false;
  }

  /** Adds what the variables imply to the settings of all sources. */
  void complete(GivenSettings given, boolean hasFile) {
    if (isImage) {
      addDefaults(given, hasFile);
    }
    try {
      bitnami = BitnamiVariables.apply(environment, root, given);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(
          ServeSettings.withCode(StartupError.INVALID_SETTING, e.getMessage()));
    }
    replaceZooKeeperAuthorizer(given);
    for (Map.Entry<String, String> origin : given.origins().entrySet()) {
      if (environment.containsKey(origin.getValue())
          && IgnoredSettings.asksForProtection(
              origin.getKey(), given.values().get(origin.getKey()))) {
        throw CommandException.usage(
            ServeSettings.withCode(
                StartupError.UNSUPPORTED_SECURITY,
                IgnoredSettings.warning(origin.getKey(), origin.getValue())
                    + " It seems to ask for protection, so the node does not start without it. Correct or remove the variable."));
      }
    }
  }

  private static boolean isForZooKeeper(Map<String, String> values) {
    return !values.getOrDefault("zookeeper.connect", "").isEmpty()
        && !values.containsKey("process.roles");
  }

  private static void replaceZooKeeperAuthorizer(GivenSettings given) {
    String name = given.values().getOrDefault(AUTHORIZER, "").trim();
    if (isForZooKeeper(given.values()) && ZOOKEEPER_AUTHORIZERS.contains(name)) {
      given.put(AUTHORIZER, STANDARD_AUTHORIZER, given.origins().get(AUTHORIZER));
      LOG.warn(
          "{} needs ZooKeeper, so this broker uses {}. ACLs in ZooKeeper do not apply. Create them with kafka-acls --bootstrap-server.",
          name,
          STANDARD_AUTHORIZER);
    }
  }

  private void addDefaults(GivenSettings given, boolean hasFile) {
    Map<String, String> values = given.values();
    String origin = "the image's default";
    if (!hasFile && values.getOrDefault("listeners", "").isEmpty()) {
      // Tidelog's default is loopback, which a published port does not reach.
      given.put("listeners", "PLAINTEXT://:9092", origin);
      if (!values.containsKey("zookeeper.connect")) {
        given.put("advertised.listeners", "PLAINTEXT://localhost:9092", origin);
      }
    }
    // With ZooKeeper a cluster has a random id, by which tools tell it from others.
    if (!isForZooKeeper(values) && !values.containsKey("tidelog.default.cluster.id")) {
      given.put("tidelog.default.cluster.id", CLUSTER_ID, origin);
    }
    if (!values.containsKey("log.dirs") && !values.containsKey("log.dir")) {
      given.put("log.dirs", root.resolve(defaultDirectory()).toString(), origin);
    }
  }

  /** The volume shows which image a compose file was written for. The variables are unreliable. */
  private String defaultDirectory() {
    for (List<String> places : OTHER_VOLUMES) {
      if (hasData(places.get(0))
          || places.stream().map(root::resolve).anyMatch(Container::isMounted)) {
        if (hasData(VOLUME)) {
          throw CommandException.usage(
              ServeSettings.withCode(
                  StartupError.INVALID_SETTING,
                  "/%s has data, and /%s is on a volume too. Set KAFKA_LOG_DIRS to the one to use."
                      .formatted(VOLUME, places.get(0))));
        }
        return places.get(0);
      }
    }
    return VOLUME;
  }

  private boolean hasData(String directory) {
    return Files.exists(root.resolve(directory).resolve("meta.properties"));
  }

  private static boolean isMounted(Path path) {
    try {
      return !Files.getAttribute(path, "unix:dev")
          .equals(Files.getAttribute(path.getParent(), "unix:dev"));
    } catch (IOException absent) {
      return false;
    }
  }

  /** Runs before the broker starts. */
  void prepare(BrokerSettings settings) {
    if (bitnami == null) {
      return;
    }
    Map<String, String> values = settings.explicit();
    Path data = settings.dataDirectories().get(0);
    // A node with several directories may start without one.
    if (isImage && settings.dataDirectories().size() == 1) {
      requireWritable(data);
      requireWritable(data.resolve(".lock"));
    }
    if (isForZooKeeper(values)) {
      runWithoutZooKeeper(settings.nodeId().orElse(0), data);
    }
    try {
      FirstUsers users = new FirstUsers();
      bitnami.scramUsers().forEach(users::add);
      Path formatted = root.resolve(STATE).resolve("tidelog-add-scram");
      if (isImage && Files.exists(formatted)) {
        for (Matcher user = ADD_SCRAM.matcher(Files.readString(formatted)); user.find(); ) {
          users.add(user.group(2), user.group(3), user.group(1));
        }
        Files.delete(formatted);
      }
      if (!values.getOrDefault("process.roles", "").equals("broker")) {
        String metadata = values.getOrDefault("metadata.log.dir", "");
        users.store(metadata.isEmpty() ? data : Path.of(metadata), clock);
      }
    } catch (IOException e) {
      throw CommandException.unreachable("The first users cannot be stored in " + data + ": " + e);
    }
    if (isImage) {
      try {
        writeClientFile();
        if (isForZooKeeper(values)) {
          writeZooKeeperFile(settings);
        }
      } catch (IOException e) {
        LOG.warn("Could not write to /{}: {}", STATE, e.toString());
      }
    }
  }

  /** Bitnami's image, for example, writes its volume as user 1001. */
  private static void requireWritable(Path path) {
    try {
      if (!Files.isWritable(path)) {
        throw CommandException.unreachable(
            ServeSettings.withCode(
                StartupError.PERMISSION_DENIED,
                "%s is not writable. Run the container as its owner, with `user: %s:%s` in a compose file, or change the volume's owner or mode."
                    .formatted(
                        path,
                        Files.getAttribute(path, "unix:uid"),
                        Files.getAttribute(path, "unix:gid"))));
      }
    } catch (IOException absent) {
      // Startup creates it, or reports why it cannot.
    }
  }

  /** Gives Kafka's tools the address that replaces --zookeeper, if it needs no login. */
  private void writeZooKeeperFile(BrokerSettings settings) throws IOException {
    Map<String, String> values = settings.explicit();
    String name =
        values.getOrDefault(
            "inter.broker.listener.name",
            values.getOrDefault("security.inter.broker.protocol", "PLAINTEXT"));
    if ("PLAINTEXT".equals(BrokerInternals.protocolsOf(settings).get(name))) {
      InetSocketAddress address = BrokerInternals.addressOf(settings, name).orElseThrow();
      String host =
          address.getHostString().contains(":")
              ? "[" + address.getHostString() + "]"
              : address.getHostString();
      writeState(
          "tidelog-zookeeper",
          host + ":" + address.getPort() + " " + values.get("zookeeper.connect") + "\n");
    }
  }

  /** Brokers that shared a ZooKeeper would each become a cluster of its own. */
  private static void runWithoutZooKeeper(int brokerId, Path data) {
    if (brokerId > 1
        && brokerId != FIRST_GENERATED_ID
        && !Files.exists(data.resolve("meta.properties"))) {
      throw CommandException.usage(
          ServeSettings.withCode(
              StartupError.UNSUPPORTED_REPLICATION,
              "zookeeper.connect with broker id %d seems to describe one of several brokers, and Tidelog does not use ZooKeeper. For a cluster, use KRaft's settings. For a single broker, remove zookeeper.connect."
                  .formatted(brokerId)));
    }
    LOG.warn(
        "This broker runs alone and without ZooKeeper. It does not join other brokers that use the same one.");
  }

  /** For the commands that run inside the container. */
  private void writeClientFile() throws IOException {
    Properties client = new Properties();
    client.putAll(bitnami.client());
    ByteArrayOutputStream text = new ByteArrayOutputStream();
    client.store(text, null);
    writeState("tidelog-client.properties", text.toString(UTF_8));
  }

  private void writeState(String name, String text) throws IOException {
    OperatingSystem.writePrivate(root.resolve(STATE).resolve(name), text.getBytes(UTF_8));
  }

  /** Empty unless the image or a script of Kafka's name has started the node. */
  List<String> linesThatToolsWaitFor(BrokerSettings settings) {
    return isImage || environment.containsKey(KafkaVariables.APPLIED)
        ? List.of(
            "For tools that wait for Kafka's log lines: Transitioning from RECOVERY to RUNNING; [KafkaServer id=%d] started; Kafka Server started"
                .formatted(settings.nodeId().orElse(1)))
        : List.of();
  }

  /** Updates the file that the image's health check reads, until the node is asked to stop. */
  void reportReadiness(Supplier<Broker> broker, CountDownLatch asked) {
    if (!isImage) {
      return;
    }
    Thread thread = new Thread(() -> reportUntil(asked, broker), "tidelog-readiness");
    thread.setDaemon(true);
    thread.start();
  }

  private void reportUntil(CountDownLatch asked, Supplier<Broker> broker) {
    try {
      // The first check loads many classes, and clients come first.
      boolean hasReported = tryToReport(() -> "", true);
      while (!asked.await(1, TimeUnit.SECONDS)) {
        hasReported = tryToReport(() -> whyNotReady(broker.get()), hasReported);
      }
      tryToReport(() -> "The node is shutting down.", hasReported);
    } catch (InterruptedException e) {
      LOG.warn("The container's health check fails from now on: {}", e.toString());
    }
  }

  private boolean tryToReport(Supplier<String> whyNotReady, boolean logsFailure) {
    try {
      report(whyNotReady.get());
      return true;
    } catch (IOException | RuntimeException | Error e) {
      if (logsFailure) {
        LOG.warn("The container's health check fails while this lasts: {}", e.toString());
      }
      return false;
    }
  }

  private static String whyNotReady(Broker broker) {
    Health own = broker.isBroker() ? broker.internals().components().monitor().readiness() : null;
    return own != null && !own.isOk() ? own.message() : broker.whyNotReady().orElse("");
  }

  private void report(String whyNotReady) throws IOException {
    Path file = root.resolve(STATE).resolve("tidelog-ready");
    Path next = file.resolveSibling("tidelog-ready.tmp");
    Files.writeString(next, clock.instant().getEpochSecond() + " " + whyNotReady + "\n", UTF_8);
    Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
  }
}
