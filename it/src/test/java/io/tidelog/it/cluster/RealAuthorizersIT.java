package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The authorizers for Open Policy Agent and Keycloak, against mock servers. Both let "app" use the
 * resources whose names start with app, and deny everything to "banned".
 */
@Tag("long")
@Timeout(value = 15, unit = TimeUnit.MINUTES)
class RealAuthorizersIT {
  private static final String PLAIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";
  private static final String USERS = "listener.name.users.plain.";
  private static final String GRANTS =
      """
      [{"rsname": "Topic:app*", "scopes": ["Create", "Describe", "Write", "Read"]},
       {"rsname": "Group:app*", "scopes": ["Describe", "Read"]},
       {"rsname": "Cluster:*", "scopes": ["IdempotentWrite"]}]\
      """;

  @TempDir Path root;
  private HttpServer mock;

  @BeforeEach
  void startMock() throws IOException {
    mock = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    mock.createContext("/opa", RealAuthorizersIT::decide);
    mock.createContext(
        "/introspect",
        call -> {
          String token =
              new String(call.getRequestBody().readAllBytes(), UTF_8)
                  .replaceFirst(".*token=(\\w+).*", "$1");
          respond(
              call,
              200,
              "{\"active\": true, \"username\": \"%s\", \"exp\": 9999999999}".formatted(token));
        });
    mock.createContext(
        "/token",
        call -> {
          boolean isApp = "Bearer app".equals(call.getRequestHeaders().getFirst("Authorization"));
          respond(call, isApp ? 200 : 403, isApp ? GRANTS : "{}");
        });
    mock.start();
  }

  @AfterEach
  void stopMock() {
    mock.stop(0);
  }

  /** The rule denies a named user, so it would allow everybody in a query without the user. */
  private static void decide(HttpExchange call) throws IOException {
    JsonNode input = new ObjectMapper().readTree(call.getRequestBody()).get("input");
    boolean isAllowed =
        !input.at("/requestContext/principal/name").asText().equals("banned")
            && (input.at("/action/resourcePattern/name").asText().startsWith("app")
                || input.at("/action/operation").asText().equals("IDEMPOTENT_WRITE"));
    respond(call, 200, "{\"result\": " + isAllowed + "}");
  }

  private static void respond(HttpExchange call, int status, String json) throws IOException {
    try (call) {
      call.getResponseHeaders().add("Content-Type", "application/json");
      call.sendResponseHeaders(status, json.length());
      call.getResponseBody().write(json.getBytes(UTF_8));
    }
  }

  private Map<String, String> settingsOf(String plugin) {
    String url = "http://127.0.0.1:" + mock.getAddress().getPort();
    if (plugin.equals("opa")) {
      return Map.of(
          "authorizer.class.name",
          "org.openpolicyagent.kafka.OpaAuthorizer",
          "opa.authorizer.url",
          url + "/opa",
          USERS + "sasl.jaas.config",
          PLAIN + "user_app=app user_banned=banned;");
    }
    return Map.of(
        "authorizer.class.name",
        "io.strimzi.kafka.oauth.server.authorizer.KeycloakAuthorizer",
        "principal.builder.class",
        "io.strimzi.kafka.oauth.server.OAuthKafkaPrincipalBuilder",
        "strimzi.authorization.token.endpoint.uri",
        url + "/token",
        "strimzi.authorization.client.id",
        "broker",
        "strimzi.authorization.delegate.to.kafka.acl",
        "true",
        USERS + "sasl.server.callback.handler.class",
        "io.strimzi.kafka.oauth.server.plain.JaasServerOauthOverPlainValidatorCallbackHandler",
        USERS + "sasl.jaas.config",
        PLAIN
            + "oauth.introspection.endpoint.uri=\"%s/introspect\" oauth.client.id=\"broker\" oauth.client.secret=\"s\" oauth.check.issuer=\"false\" oauth.username.claim=\"username\";"
                .formatted(url));
  }

  @ParameterizedTest
  @ValueSource(strings = {"opa", "keycloak"})
  void one_node_and_a_cluster_give_kafkas_outcomes(String plugin) throws Exception {
    List<String> ofKafka = outcomes(plugin, Program.KAFKA, 1);
    assertThat(ofKafka)
        .contains(
            "app reads app-orders: 1",
            "app writes secret: TopicAuthorizationException",
            "banned creates app-banned: TopicAuthorizationException");
    assertThat(outcomes(plugin, Program.TIDELOG, 1)).isEqualTo(ofKafka);
    assertThat(outcomes(plugin, Program.TIDELOG, 3)).isEqualTo(ofKafka);
  }

  private List<String> outcomes(String plugin, Program program, int nodes) throws Exception {
    Map<String, String> common = new HashMap<>(settingsOf(plugin));
    common.put("tidelog.cluster.enable", "" + (nodes > 1));
    common.put("super.users", "User:ANONYMOUS");
    common.put("listener.name.users.sasl.enabled.mechanisms", "PLAIN");
    common.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT");
    String jars = Path.of("target", plugin).toAbsolutePath() + "/*";
    String withJars = "java=$1 own=$3; shift 3; exec \"$java\" -cp \"$own:$0\" \"$@\"";
    Path directory = Files.createDirectory(root.resolve(program.name() + nodes));
    try (ProcessCluster cluster = new ProcessCluster(directory, nodes, common)) {
      String address = "";
      for (int id = 1; id <= nodes; id++) {
        address = "127.0.0.1:" + Ports.free();
        Map<String, String> settings = cluster.settingsOf(id);
        settings.put("listeners", settings.get("listeners") + ",USERS://" + address);
        if (program == Program.KAFKA) {
          // Formatting runs in this JVM, which lacks the plugin's classes.
          Map<String, String> plain = new HashMap<>(settings);
          plain
              .keySet()
              .removeIf(name -> name.matches("(authorizer|principal|listener\\.name)\\..*"));
          String text = new KafkaNode(ChildJvm.java(), "", plain).properties();
          cluster.formatIfNew(id, Files.writeString(directory.resolve("plain.properties"), text));
        }
        cluster.launch(program, id, settings, List.of("sh", "-c", withJars, jars));
      }
      for (int id = 1; id <= nodes; id++) {
        cluster.awaitReady(id);
      }
      cluster
          .admin()
          .createTopics(List.of(topic("app-orders", nodes), topic("secret", nodes)))
          .all()
          .get();
      List<String> outcomes = new ArrayList<>();
      for (String user : List.of("app", "banned")) {
        act(user, address, outcomes);
      }
      assertThat(cluster.log(1)).doesNotContain("Unknown setting");
      return outcomes;
    }
  }

  private static NewTopic topic(String name, int replicas) {
    return new NewTopic(name, 1, (short) replicas);
  }

  private static void act(String user, String address, List<String> outcomes) {
    Map<String, Object> login =
        Map.of(
            "bootstrap.servers", address,
            "security.protocol", "SASL_PLAINTEXT",
            "sasl.mechanism", "PLAIN",
            "sasl.jaas.config", PLAIN + "username=%s password=%s;".formatted(user, user),
            "group.id", "app-group",
            "auto.offset.reset", "earliest",
            "enable.idempotence", false);
    for (String topic : List.of("app-orders", "secret")) {
      try (var producer = TestClients.producer(login);
          var consumer = TestClients.consumer(login)) {
        outcomes.add(
            outcome(
                user + " writes " + topic,
                () -> producer.send(new ProducerRecord<>(topic, "v")).get().offset()));
        consumer.subscribe(List.of(topic));
        outcomes.add(
            outcome(user + " reads " + topic, () -> consumer.poll(Duration.ofMinutes(2)).count())
                .replaceFirst("(Topic|Group)Auth", "Auth"));
      }
    }
    try (Admin admin = Admin.create(login)) {
      outcomes.add(outcome(user + " lists", () -> new TreeSet<>(admin.listTopics().names().get())));
      for (String name : List.of("app-" + user, "secret-" + user)) {
        outcomes.add(
            outcome(
                user + " creates " + name,
                () -> admin.createTopics(List.of(topic(name, 1))).all().get()));
      }
    }
  }

  private static String outcome(String what, Callable<Object> call) {
    try {
      return what + ": " + call.call();
    } catch (Exception e) {
      return what + ": " + (e.getCause() == null ? e : e.getCause()).getClass().getSimpleName();
    }
  }
}
