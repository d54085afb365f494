package io.tidelog.cli.schemas;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.ImageEnvironment;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.registry.RegistryServer;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.registry.node.PooledSchemas;
import io.tidelog.registry.store.ClientLog;
import io.tidelog.registry.store.Level;
import io.tidelog.registry.store.RegistryException;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.storage.text.Escape;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog schemas serve}. */
@Command(
    name = "serve",
    description = {
      "Run a schema registry without a broker, on any Kafka cluster.",
      "",
      "It has no TLS and no login, and only one may write a topic. `tidelog serve --registry` has neither limit.",
      ""
    },
    footer = {"", "Example:", "  tidelog schemas serve -b kafka:9092 --listen 0.0.0.0:8081"})
final class SchemasServeCommand implements Callable<Integer> {
  private static final String PREFIX = "SCHEMA_REGISTRY_";
  private static final String STORE = PREFIX + "KAFKASTORE_";

  /** The variables that would protect the registry, or change what it stores. */
  private static final String UNSUPPORTED =
      PREFIX + "(AUTHENTICATION_.*|.*RESOURCE_EXTENSION_CLASS|CONFLUENT_.*)";

  private static final String OF_CLIENTS =
      STORE + "(BOOTSTRAP_SERVERS|SECURITY_PROTOCOL|SASL_.*|SSL_.*)";

  /** The image's entry script reads the JVM's options. A single registry needs no host name. */
  private static final String OWN =
      PREFIX
          + "(LISTENERS|KAFKASTORE_TOPIC|(SCHEMA|AVRO)_COMPATIBILITY_LEVEL|(HEAP_)?OPTS|HOST_NAME)";

  private final InstantSource clock;
  private final Streams streams;
  private final StopRequest stop;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "The address (default: 127.0.0.1:8081).")
  private String listen = RegistrySettings.DEFAULT_ADDRESS;

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "The topic of the schemas (default: _schemas).")
  private String topic = "_schemas";

  @Option(
      names = "--compatibility",
      paramLabel = "LEVEL",
      description = "The level until a client sets one (default: backward).")
  private String level = "backward";

  @Option(
      names = "--env",
      description =
          "Take all settings from SCHEMA_REGISTRY_*, as the confluentinc/cp-schema-registry image does.")
  private boolean env;

  @Mixin private BrokerOptions broker;

  SchemasServeCommand(InstantSource clock, Streams streams, StopRequest stop) {
    this.clock = clock;
    this.streams = streams;
    this.stop = stop;
  }

  /** Sets the options, and returns the configs of the Kafka clients. */
  private Map<String, Object> read(Map<String, String> environment) {
    Map<String, Object> client = new HashMap<>();
    environment.forEach((name, value) -> {
      if (name.matches(UNSUPPORTED) && !value.matches("(?i)|none")) {
        throw CommandException.usage(
            name
                + " is not supported. For a registry with a login, set KAFKA_TIDELOG_REGISTRY_ADDRESS on the brokers.");
      } else if (name.matches(OF_CLIENTS)) {
        client.put(configOf(name), value);
      }
    });
    List<String> unread = unreadIn(environment);
    if (!unread.isEmpty()) {
      streams
          .err()
          .println(
              Escape.of(
                  "tidelog schemas serve: the registry does not read "
                      + String.join(", ", unread)));
    }
    if (client.computeIfPresent(
            "bootstrap.servers", (name, servers) -> servers.toString().replaceAll("\\w+://", ""))
        == null) {
      throw CommandException.usage(STORE + "BOOTSTRAP_SERVERS is required.");
    }
    String listeners =
        environment.getOrDefault(PREFIX + "LISTENERS", "http://0.0.0.0:8081").strip();
    if (!listeners.matches("http://[^,]*")) {
      throw CommandException.usage(
          PREFIX
              + "LISTENERS must be one http:// address. For TLS, set KAFKA_TIDELOG_REGISTRY_ADDRESS on the brokers.");
    }
    listen = listeners.replaceAll("^http://|/$", "");
    topic = environment.getOrDefault(STORE + "TOPIC", topic);
    level =
        environment.getOrDefault(
            PREFIX + "SCHEMA_COMPATIBILITY_LEVEL",
            environment.getOrDefault(PREFIX + "AVRO_COMPATIBILITY_LEVEL", level));
    return client;
  }

  private static String configOf(String variable) {
    return variable.substring(STORE.length()).toLowerCase(Locale.ROOT).replace('_', '.');
  }

  /** The names with the registry's prefix that neither it nor Kafka's clients read. */
  static List<String> unreadIn(Map<String, String> environment) {
    return environment.keySet().stream()
        .filter(name -> name.startsWith(PREFIX) && !name.matches(OWN))
        .filter(name -> !ImageEnvironment.isServiceLink(name, environment.get(name)))
        .filter(name ->
            !name.matches(OF_CLIENTS) || !AdminClientConfig.configNames().contains(configOf(name)))
        .sorted()
        .toList();
  }

  @Override
  public Integer call() throws InterruptedException {
    CountDownLatch asked = new CountDownLatch(1);
    stop.whenAsked(asked::countDown);
    Map<String, Object> client =
        env
            ? read(System.getenv())
            : broker.connect(Map.of(), given -> new HashMap<>(Utils.propsToMap(given)));
    try {
      InetSocketAddress address = HttpSettings.parseAddress("--listen", listen);
      Level defaultLevel = Level.of(level);
      try (ClientLog log = new ClientLog(client, topic)) {
        SchemaStore store =
            new SchemaStore(log, PooledSchemas.alone(), defaultLevel, System::nanoTime);
        if (awaitTopic(store, asked)) {
          try (RegistryServer server = RegistryServer.start(store, address, clock)) {
            // Testcontainers' users wait for the second sentence.
            streams
                .out()
                .println(
                    "The schema registry is ready at "
                        + server.url()
                        + (env ? ". Server started, listening for requests..." : ""));
            streams.out().flush();
            asked.await();
          }
        }
      }
      return ExitCode.OK;
    } catch (IllegalArgumentException | RegistryException e) {
      throw CommandException.usage(e.getMessage());
    } catch (IOException | KafkaException e) {
      throw CommandException.unreachable(
          e.getMessage()
              + (e instanceof KafkaException && e.getCause() != null
                  ? ": " + e.getCause().getMessage()
                  : ""));
    }
  }

  /** A compose file starts the brokers at the same time. Returns false if it is asked to stop. */
  private boolean awaitTopic(SchemaStore store, CountDownLatch asked) throws InterruptedException {
    do {
      try {
        store.catchUp();
        return true;
      } catch (IOException e) {
        streams.err().println("Waiting for the topic " + topic + ": " + e.getMessage());
        streams.err().flush();
      }
    } while (!asked.await(1, TimeUnit.SECONDS));
    return false;
  }
}
