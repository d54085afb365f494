package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * The recorded single node with SCRAM, ACLs, quotas and a token, and the commands and requests that
 * are run against it. Each user has the password NAME-secret.
 */
final class SecuredNode {
  static final String CENTURY_MS = Long.toString(Duration.ofDays(36_500).toMillis());
  private static final String PARTITION = "/api/topics/orders/partitions/0";

  private static final List<String> READS =
      List.of(
          "GET /api/session",
          "GET /api/overview",
          "GET /api/broker",
          "GET /api/broker/configs",
          "GET /api/broker/traffic",
          "GET /api/topics",
          "GET /api/topics/missing",
          "GET /api/topics/orders",
          "GET /api/topics/orders/configs",
          "GET /api/topics/orders/partitions",
          "GET /api/topics/orders/records",
          "GET /api/topics/orders/raw?partition=0&offset=0",
          "GET " + PARTITION,
          "GET " + PARTITION + "/log",
          "GET " + PARTITION + "/batches?segment=0",
          "GET " + PARTITION + "/batch?offset=0",
          "GET " + PARTITION + "/lookup?offset=1",
          "GET /api/groups",
          "GET /api/group?id=billing",
          "GET /api/transactions",
          "GET /api/transactions/open",
          "POST /api/playground {\"records\": [{\"key\": \"k\", \"value\": \"v\"}]}",
          "GET " + PARTITION + "/verify",
          "GET /api/health/cluster",
          "GET /api/users",
          "GET /api/acls",
          "GET /api/quotas",
          "GET /healthz");

  private static final List<String> CHANGES =
      List.of(
          "POST /api/topics {\"name\": \"invoices\"}",
          "POST /api/topics/invoices/partitions {\"count\": 2}",
          "PATCH /api/topics/invoices/configs {\"configs\": {\"retention.ms\": \"86400000\"}}",
          "POST /api/topics/invoices/records {\"key\": \"k\", \"value\": \"v\"}",
          "POST /api/group/plan?id=audit {\"to\": \"beginning\"}",
          "PUT /api/group/offsets?id=audit"
              + " {\"offsets\": [{\"topic\": \"invoices\", \"partition\": 0, \"offset\": 0}]}",
          "DELETE /api/group?id=audit",
          "DELETE /api/topics/invoices");

  private static final List<String> COMMANDS =
      List.of(
          "health",
          "cluster describe",
          "topics list",
          "topics describe orders",
          "topics describe missing",
          "topics create NAME --config retention.ms=86400000",
          "topics alter NAME --partitions 2 --config retention.bytes=1000000",
          "topics delete-records orders --partition 0 --before 1",
          "configs describe --topic NAME",
          "configs set --topic NAME retention.ms=90000000",
          "configs unset --topic NAME retention.ms",
          "groups list",
          "groups describe billing",
          "groups reset NAME --topic orders --to beginning --execute",
          "groups delete NAME --execute",
          "topics delete NAME",
          "transactions list",
          "transactions abort --transactional-id payments",
          "users list",
          "users add NAME --password NAME-secret",
          "users delete NAME --execute",
          "acls list",
          "acls add --user NAME --producer --topic orders",
          "acls remove --user NAME --execute",
          "quotas list",
          "quotas set --user NAME producer_byte_rate=1048576",
          "quotas delete --user NAME --execute",
          "tokens list",
          "tokens create --renewer NAME",
          "explain retention orders-0",
          "explain lso orders-0");

  private SecuredNode() {}

  /** Starts the node. Its clients log in as the super user. */
  static Node start(Path data) throws IOException {
    return start(data, Map.of());
  }

  /** The same with further settings. */
  static Node start(Path data, Map<String, String> more) throws IOException {
    Map<String, String> settings = new HashMap<>(Release.settings(data).explicit());
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0");
    settings.put("sasl.enabled.mechanisms", "SCRAM-SHA-512");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:admin");
    settings.put("delegation.token.secret.key", "the key of a test");
    settings.put("delegation.token.max.lifetime.ms", CENTURY_MS);
    settings.put("delegation.token.expiry.time.ms", CENTURY_MS);
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("group.share.min.heartbeat.interval.ms", "100");
    settings.put("group.share.heartbeat.interval.ms", "100");
    settings.put("group.share.assignment.interval.ms", "0");
    settings.putAll(more);
    return new Node(settings, login("admin", "admin-secret", false));
  }

  /** The settings of a client of this user, or of a token with this id and HMAC. */
  static Map<String, Object> client(Node node, String name, String password, boolean isToken) {
    Map<String, Object> client = node.client();
    client.putAll(login(name, password, isToken));
    return client;
  }

  private static Map<String, String> login(String name, String password, boolean isToken) {
    return Map.of(
        "security.protocol",
        "SASL_PLAINTEXT",
        "sasl.mechanism",
        "SCRAM-SHA-512",
        "sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required"
            + " username=\"%s\" password=\"%s\" tokenauth=\"%s\";"
                .formatted(name, password, isToken));
  }

  /** Runs the commands and requests while a group has a member and a transaction is open. */
  static void exercise(Node node, Path data, Facts facts) throws Exception {
    ConsoleApi console = new ConsoleApi(node, "admin:admin-secret");
    Map<String, Object> member = node.client();
    member.putAll(
        Map.of("group.id", "billing", "enable.auto.commit", false, "fetch.max.wait.ms", 10));
    Map<String, Object> writer = node.client();
    writer.put("transactional.id", "payments");
    try (var consumer = TestClients.consumer(member);
        var producer = TestClients.producer(writer)) {
      consumer.subscribe(List.of("orders"));
      Release.eventually().until(() -> !consumer.poll(Duration.ofMillis(100)).isEmpty());
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", 0, "key", "open")).get();

      node.run("groups reset audit --topic orders --to beginning --execute");
      console.fields(List.of("POST " + PARTITION + "/verify"));
      facts.once("routes.txt", console.routes());
      facts.once("console-changes.txt", console.fields(CHANGES));
      facts.once("broker-output.txt", Cli.output(COMMANDS, node));
      facts.soon(
          "console.txt",
          () -> {
            // A sample of the traffic has a latency only if something was produced.
            producer.send(new ProducerRecord<>("orders", 0, "key", "open")).get();
            return console.fields(READS);
          });
      corruptAndRead(node, data);
      facts.soon("metrics.txt", console::metrics);
      producer.abortTransaction();
    }
  }

  /** One metric has series only for a partition with a known corrupt range. */
  private static void corruptAndRead(Node node, Path data) throws IOException {
    Path segment = data.resolve("payroll-0/00000000000000000000.log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[bytes.length - 1] ^= 1;
    Files.write(segment, bytes, StandardOpenOption.WRITE);
    try (var consumer = TestClients.consumer(node.client())) {
      TopicPartition partition = new TopicPartition("payroll", 0);
      consumer.assign(List.of(partition));
      consumer.seek(partition, 0);
      assertThatThrownBy(() -> consumer.poll(Duration.ofMinutes(1)))
          .hasMessageContaining("corrupt");
    }
  }
}
