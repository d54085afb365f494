package io.tidelog.console.testing;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.NioDisk;
import io.tidelog.faults.TestControls;
import io.tidelog.registry.RegistryServer;
import io.tidelog.testkit.TestDurability;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;

/** A console on a free port, with its broker or on a directory. */
public final class TestConsole implements AutoCloseable {
  private static final String ADMIN = "admin";
  private static final String PLAIN_MODULE =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  private final Broker broker;
  private final Console console;
  private final boolean isSecured;
  private RegistryServer registry;
  private Admin admin;
  private KafkaProducer<String, String> producer;

  private TestConsole(Broker broker, Console console, boolean isSecured) {
    this.broker = broker;
    this.console = console;
    this.isSecured = isSecured;
  }

  /** Starts a broker and its console. The settings win over the defaults for tests. */
  public static TestConsole start(Path dataDirectory, Map<String, String> settings)
      throws IOException {
    return start(dataDirectory, settings, false, null);
  }

  /**
   * Like {@link #start}, with SASL PLAIN and an authorizer. The users are the super user admin,
   * alice and bob, each with the password NAME-secret. The methods of this class act as admin.
   */
  public static TestConsole secured(Path dataDirectory, Map<String, String> settings)
      throws IOException {
    return secured(dataDirectory, settings, null);
  }

  /** The same, with the clock and the disk of a run, unless that is null. */
  public static TestConsole secured(
      Path dataDirectory, Map<String, String> settings, TestControls.Run run) throws IOException {
    Map<String, String> all = new HashMap<>();
    all.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    all.put("sasl.enabled.mechanisms", "PLAIN");
    all.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        PLAIN_MODULE
            + "username=\"admin\" password=\"admin-secret\" "
            + "user_admin=\"admin-secret\" user_alice=\"alice-secret\" user_bob=\"bob-secret\";");
    all.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    all.put("super.users", "User:admin");
    all.putAll(settings);
    return start(dataDirectory, all, true, run);
  }

  private static TestConsole start(
      Path dataDirectory, Map<String, String> given, boolean isSecured, TestControls.Run run)
      throws IOException {
    Map<String, String> all = new HashMap<>();
    all.put("log.dirs", dataDirectory.toString());
    all.put("listeners", "PLAINTEXT://127.0.0.1:0");
    all.put("num.network.threads", "1");
    all.put("group.initial.rebalance.delay.ms", "0");
    all.put("offsets.topic.num.partitions", "1");
    all.put("transaction.state.log.num.partitions", "1");
    all.put(ConsoleSettings.ADDRESS, "127.0.0.1:0");
    all.putAll(given);
    BrokerSettings settings = BrokerSettings.of(TestDurability.applyTo(all));
    ConsoleSettings consoleSettings = new ConsoleSettings(settings);
    Broker broker =
        run == null ? Broker.start(settings) : Broker.start(settings, run.surroundings(), run);
    try {
      TestConsole started =
          new TestConsole(broker, Console.start(broker.internals(), consoleSettings), isSecured);
      started.registry =
          consoleSettings.registry().isEmpty()
              ? null
              : RegistryServer.start(broker.internals(), consoleSettings.registry().get());
      return started;
    } catch (IOException | RuntimeException e) {
      broker.close();
      throw e;
    }
  }

  /** As {@code tidelog console --dir}. */
  public static TestConsole onDirectory(Path directory) throws IOException {
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", 0);
    return new TestConsole(
        null,
        Console.start(new NioDisk(), InstantSource.system(), List.of(directory), address),
        false);
  }

  public Broker broker() {
    return broker;
  }

  public Console console() {
    return console;
  }

  public String bootstrap() {
    return "127.0.0.1:" + broker.port();
  }

  /** What a Kafka client needs to connect, in a map that the caller may change. */
  public Map<String, Object> clientProperties() {
    Map<String, Object> properties = new HashMap<>();
    properties.put("bootstrap.servers", bootstrap());
    if (isSecured) {
      properties.put("security.protocol", "SASL_PLAINTEXT");
      properties.put("sasl.mechanism", "PLAIN");
      properties.put(
          "sasl.jaas.config", PLAIN_MODULE + "username=\"admin\" password=\"admin-secret\";");
    }
    return properties;
  }

  /** Shared, and closed with the console. */
  public Admin admin() {
    if (admin == null) {
      admin = Admin.create(clientProperties());
    }
    return admin;
  }

  /** Shared, and closed with the console. */
  public KafkaProducer<String, String> producer() {
    if (producer == null) {
      producer = TestClients.producer(clientProperties());
    }
    return producer;
  }

  public String url(String path) {
    return console.url().orElseThrow() + path;
  }

  /** A client without a login. */
  public ApiClient anonymous() {
    return new ApiClient(url(""));
  }

  /** The URL of the schema registry, if the settings have one. */
  public String registryUrl() {
    return registry.url();
  }

  public ApiClient as(String user, String password) {
    return anonymous().as(user, password);
  }

  public Response get(String path) {
    return send("GET", path, null);
  }

  /** See {@link ApiClient#send}. */
  public Response send(String method, String path, Object body) {
    return (isSecured ? as(ADMIN, ADMIN + "-secret") : anonymous()).send(method, path, body);
  }

  @Override
  public void close() throws IOException {
    console.url().ifPresent(Browser::leave);
    if (producer != null) {
      producer.close(Duration.ZERO);
    }
    if (admin != null) {
      admin.close(Duration.ZERO);
    }
    if (registry != null) {
      registry.close();
    }
    try (console) {
      console.drain();
      if (broker != null) {
        broker.close();
      }
    }
  }
}
