package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code tidelog users}, {@code acls} and {@code quotas} do the same on Tidelog and on Kafka. */
class SecurityCommandsIT {
  private static final Map<String, String> AUTHORIZER =
      Map.of(
          "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
          "super.users", "User:ANONYMOUS");

  @TempDir Path directory;
  private String address;

  @Test
  void on_tidelog() throws Exception {
    Map<String, String> settings = new HashMap<>(AUTHORIZER);
    settings.putAll(BrokerSettings.embedded(directory).explicit());
    try (Broker broker = Broker.start(BrokerSettings.of(settings))) {
      address = "127.0.0.1:" + broker.port();
      users();
      acls();
      quotas();
    }
  }

  /** Kafka also starts with a user that was added while it was stopped. */
  @Test
  @Tag("long")
  void on_kafka() throws Exception {
    Map<String, String> settings = new HashMap<>(AUTHORIZER);
    settings.putAll(KafkaProcess.quick());
    Path data = directory.resolve("data");
    KafkaProcess.format(data, settings);
    run("users add first --mechanism SCRAM-SHA-512 --data " + data);
    try (KafkaProcess kafka = KafkaProcess.start(data, settings)) {
      address = kafka.bootstrap();
      awaitOutput("users list", "user name=first mechanism=SCRAM-SHA-512 iterations=4096");
      run("users delete first --execute");
      users();
      acls();
      quotas();
    }
  }

  private void users() {
    run("users add alice");
    run("users add bob --mechanism scram-sha-512 --iterations 8192");
    String bob = "user name=bob mechanism=SCRAM-SHA-512 iterations=8192";
    String[] all = {
      "user name=alice mechanism=SCRAM-SHA-256 iterations=4096",
      "user name=alice mechanism=SCRAM-SHA-512 iterations=4096",
      bob
    };
    awaitOutput("users list", all);

    assertThat(run("users delete bob")).containsExactly(bob + " status=planned");
    awaitOutput("users list", all);

    assertThat(run("users delete alice --execute")).hasSize(2);
    awaitOutput(
        "users list --json",
        "{\"kind\":\"user\",\"name\":\"bob\",\"mechanism\":\"SCRAM-SHA-512\",\"iterations\":8192}");
  }

  private void acls() {
    String create = acl("alice", "ALLOW", "CREATE", "TOPIC", "LITERAL", "orders", "*");
    String write = create.replace("CREATE", "WRITE");
    String describe = create.replace("CREATE", "DESCRIBE");
    String denied = acl("alice", "DENY", "READ", "TOPIC", "PREFIXED", "ord", "0:0:0:0:0:0:0:1");
    String[] bob = {
      acl("bob", "ALLOW", "READ", "TOPIC", "LITERAL", "bills", "*"),
      acl("bob", "ALLOW", "DESCRIBE", "TOPIC", "LITERAL", "bills", "*"),
      acl("bob", "ALLOW", "READ", "GROUP", "LITERAL", "g", "*"),
      acl("bob", "ALLOW", "DESCRIBE_CONFIGS", "CLUSTER", "LITERAL", "kafka-cluster", "*")
    };
    assertThat(run("acls add --user alice --producer --topic orders"))
        .containsExactly(write, create, describe);
    run("acls add --user alice --deny --operation Read --prefix --topic ord --host ::1");
    run("acls add --principal User:bob --consumer --topic bills --group g");
    run("acls add --user bob --cluster --operation DescribeConfigs");
    awaitOutput("acls list --user bob", bob);
    awaitOutput("acls list --topic orders", denied, write, create, describe);

    assertThat(run("acls remove --user alice --operation write"))
        .containsExactly(write + " status=planned");
    awaitOutput("acls list --user alice", denied, write, create, describe);

    run("acls remove --user alice --execute");
    run("acls remove --user bob --consumer --topic bills --group g --execute");
    awaitOutput("acls list", denied, bob[3]);
    run("acls remove --user alice --deny --execute");
    awaitOutput("acls list", bob[3]);
  }

  private static String acl(String... fields) {
    return "acl principal=User:%s permission=%s operation=%s resource=%s pattern=%s name=%s host=%s"
        .formatted((Object[]) fields);
  }

  private void quotas() {
    run("quotas set --user alice producer_byte_rate=10000000 request_percentage=12.5");
    run("quotas set --default-user --client-id app consumer_byte_rate=2048");
    run("quotas set --default-ip connection_creation_rate=1000");
    String rate = "quota user=alice name=producer_byte_rate value=10000000";
    String percentage = "quota user=alice name=request_percentage value=12.5";
    String app = "quota user=<default> clientId=app name=consumer_byte_rate value=2048";
    String ip = "quota ip=<default> name=connection_creation_rate value=1000";
    awaitOutput("quotas list", ip, app, rate, percentage);
    awaitOutput("quotas list --default-user", app);

    assertThat(run("quotas delete --user alice"))
        .containsExactly(rate + " status=planned", percentage + " status=planned");
    run("quotas delete --user alice producer_byte_rate --execute");
    run("quotas delete --default-ip --execute");
    awaitOutput("quotas list", app, percentage);
  }

  /** Kafka's broker learns of a change some time after its controller has confirmed it. */
  private void awaitOutput(String line, String... expected) {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(30);
    List<String> lines = run(line);
    while (!lines.equals(List.of(expected)) && System.nanoTime() < deadline) {
      lines = run(line);
    }
    assertThat(lines).containsExactly(expected);
  }

  private List<String> run(String line) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    ByteArrayOutputStream err = new ByteArrayOutputStream();
    Streams streams =
        new Streams(
            new ByteArrayInputStream("secret\n".getBytes(UTF_8)),
            new PrintStream(out, true, UTF_8),
            new PrintStream(err, true, UTF_8),
            Streams.ErrorOutput.REDIRECTED);
    String arguments = line.contains("--data") ? line : line + " --bootstrap-server " + address;
    int exitCode = Tidelog.run(streams, action -> {}, arguments.split(" "));
    assertThat(exitCode).as("%s: %s", line, err.toString(UTF_8)).isZero();
    return out.toString(UTF_8).lines().toList();
  }
}
