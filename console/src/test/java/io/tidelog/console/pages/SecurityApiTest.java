package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Users, ACLs and quotas on one node. The settings name the SCRAM user {@code node}. */
class SecurityApiTest {
  private static final String SCRAM =
      "org.apache.kafka.common.security.scram.ScramLoginModule required";

  private static TestConsole console;

  @BeforeAll
  static void start(@TempDir Path data) throws IOException {
    console =
        TestConsole.secured(
            data,
            Map.of(
                "tidelog.console.writable",
                "true",
                "connection.failed.authentication.delay.ms",
                "0",
                "sasl.enabled.mechanisms",
                "PLAIN,SCRAM-SHA-512",
                "listener.name.sasl_plaintext.scram-sha-512.sasl.jaas.config",
                SCRAM + " username=\"node\" password=\"node-secret\";"));
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  @AfterEach
  void removeAcls() {
    JsonNode all = get("/api/acls").get("acls");
    if (!all.isEmpty()) {
      expect(200, console.send("DELETE", "/api/acls", Map.of("acls", all)));
    }
  }

  private static JsonNode get(String path) {
    return expect(200, console.get(path));
  }

  private static Response addUser(String name, String password) {
    return console.send("POST", "/api/users", Map.of("name", name, "password", password));
  }

  private static boolean logsIn(String name, String password) {
    return console.as(name, password).get("/api/topics").status() == 200;
  }

  /** The body for one ACL; more fields follow in pairs. */
  private static Map<String, Object> acl(
      String principal, String operation, String resource, String... more) {
    Map<String, String> fields =
        new HashMap<>(Map.of("principal", principal, "operation", operation, "resource", resource));
    for (int i = 0; i < more.length; i += 2) {
      fields.put(more[i], more[i + 1]);
    }
    return Map.of("acls", List.of(fields));
  }

  private static JsonNode add(Map<String, Object> acls) {
    return expect(201, console.send("POST", "/api/acls", acls));
  }

  @Test
  void a_user_logs_in_with_the_latest_password_until_it_is_deleted() {
    String path = "/api/user?name=../c%2Crol";
    expect(201, addUser("../c,rol", "first ü"));
    assertThat(logsIn("../c,rol", "first ü")).isTrue();
    JsonNode listed = get("/api/users?q=ROL");
    assertThat(listed.get("users").findValuesAsText("mechanism"))
        .containsExactly("SCRAM-SHA-256", "SCRAM-SHA-512");
    assertThat(column(listed.get("mechanisms"), "")).containsExactly("SCRAM-SHA-512");
    assertError(addUser("../c,rol", "other"), 409, "already exists");

    expect(204, console.send("PATCH", path, Map.of("password", "second")));
    assertThat(logsIn("../c,rol", "first ü")).isFalse();
    assertThat(logsIn("../c,rol", "second")).isTrue();

    expect(204, console.send("DELETE", path, null));
    assertThat(logsIn("../c,rol", "second")).isFalse();
    assertThat(get("/api/users?q=rol").get("users")).isEmpty();
    assertError(console.send("DELETE", path, null), 404, "does not exist");
    assertError(console.send("PATCH", path, Map.of("password", "p")), 404, "does not exist");
  }

  @Test
  void a_new_password_keeps_the_users_mechanism_and_iterations() {
    var user =
        Map.of("name", "dave", "password", "p", "mechanism", "scram-sha-512", "iterations", 5000);
    expect(201, console.send("POST", "/api/users", user));
    expect(204, console.send("PATCH", "/api/user?name=dave", Map.of("password", "q")));
    assertThat(get("/api/users?q=dave").at("/users/0/credentials").toString())
        .isEqualTo("[{\"mechanism\":\"SCRAM-SHA-512\",\"iterations\":5000}]");
    expect(204, console.send("DELETE", "/api/user?name=dave", null));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'name': ' ', 'password': 'hunter2'}                           | 1 to 1024
          {'name': 'a\\nb', 'password': 'hunter2'}                       | printable ASCII
          {'name': 'bäd', 'password': 'hunter2'}                         | printable ASCII
          {'name': 'User:bad', 'password': 'hunter2'}                    | without User:
          {'name': 'bad'}                                                | password is required
          {'name': 'bad', 'password': ''}                                | one line
          {'name': 'bad', 'password': 'hunter2\\n'}                      | one line
          {'name': 'bad', 'password': hunter2}                           | not valid JSON
          {'name': 'bad', 'password': ['hunter2']}                       | expected a string
          {'name': 'bad', 'password': 'hunter2', 'mechanism': 'PLAIN'}   | SCRAM-SHA-256 or
          {'name': 'bad', 'password': 'hunter2', 'iterations': 99999999} | 4096 to 16384
          """)
  void an_invalid_user_is_rejected_without_quoting_its_password(String body, String error) {
    Response response = console.send("POST", "/api/users", body.replace('\'', '"'));
    assertError(response, 400, error);
    assertThat(response.text()).doesNotContain("hunter2");
    assertThat(get("/api/users?q=bad").get("users")).isEmpty();
  }

  @Test
  void the_log_names_each_change_and_its_user_but_no_password() {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
    try {
      assertThat(expect(201, addUser("erin", "hunter2")).toString()).doesNotContain("hunter2");
      add(acl("User:erin", "read", "group", "name", "a\nb"));
    } finally {
      System.setErr(original);
    }
    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("User:admin set the SCRAM-SHA-512 password of user erin")
        .contains("User:admin added the ACL ALLOW READ for User:erin")
        .doesNotContain("hunter2", "a\nb");
  }

  @Test
  void deleting_oneself_or_changing_the_user_of_the_nodes_needs_force() {
    expect(201, addUser("frank", "p"));
    expect(201, addUser("node", "node-secret"));
    ApiClient frank = console.as("frank", "p");
    assertError(frank.send("DELETE", "/api/user?name=node", null), 403, "AUTHORIZATION_FAILED");
    add(acl("User:frank", "alter", "cluster"));

    assertError(frank.send("DELETE", "/api/user?name=node", null), 428, "nodes log in");
    assertError(
        frank.send("PATCH", "/api/user?name=node", Map.of("password", "q")), 428, "nodes log in");
    assertThat(logsIn("node", "node-secret")).isTrue();
    assertError(frank.send("DELETE", "/api/user?name=frank", null), 428, "logged in as frank");
    expect(204, frank.send("DELETE", "/api/user?name=frank&force", null));
    assertThat(get("/api/users?q=frank").get("users")).isEmpty();
  }

  @Test
  void acls_are_filtered_by_what_they_affect_and_removed_exactly() {
    var literal = acl("User:bob", "describe", "topic", "name", "orders");
    add(literal);
    add(acl("User:*", "write", "topic", "name", "ord", "pattern", "prefixed"));
    assertThat(add(acl("User:alice", "read", "group", "name", "*", "host", "::1")).toString())
        .contains("0:0:0:0:0:0:0:1");

    assertThat(column(get("/api/acls?principal=User:bob").get("acls"), "/name"))
        .containsExactly("ord", "orders");
    assertThat(column(get("/api/acls?resource=topic&name=ordinal").get("acls"), "/name"))
        .containsExactly("ord");
    assertThat(column(get("/api/acls?q=ALI").get("acls"), "/resource")).containsExactly("GROUP");

    assertError(
        console.send("DELETE", "/api/acls", acl("User:bob", "any", "topic", "name", "orders")),
        400,
        "operation");
    assertError(
        console.send("DELETE", "/api/acls", acl("User:bob", "describe", "topic")), 400, "name");
    assertThat(expect(200, console.send("DELETE", "/api/acls", literal)).get("removed").asInt())
        .isEqualTo(1);
    assertError(console.send("DELETE", "/api/acls", literal), 404, "No ACL matches");
    assertThat(get("/api/acls").get("total").asInt()).isEqualTo(2);
  }

  @ParameterizedTest
  @CsvSource({
    "principal, bob, TYPE:NAME",
    "operation, two_phase_commit, on a topic",
    "name, '', * for all",
    "name, orders*, PREFIXED",
    "host, localhost, IP address",
    "host, 10.0.0.0/99, not added",
    "pattern, match, 'LITERAL, PREFIXED'",
    "resource, cluster, on a cluster"
  })
  void an_acl_that_could_never_match_is_rejected(String field, String value, String error) {
    var body = acl("User:bob", "read", "topic", "name", "orders", field, value);
    assertError(console.send("POST", "/api/acls", body), 400, error);
    assertThat(get("/api/acls").get("acls")).isEmpty();
  }

  @Test
  void one_request_changes_at_most_500_acls() {
    Object one = Map.of("principal", "User:bob", "operation", "alter", "resource", "cluster");
    add(Map.of("acls", Collections.nCopies(500, one)));
    assertError(
        console.send("POST", "/api/acls", Map.of("acls", Collections.nCopies(501, one))),
        400,
        "1 to 500");
  }

  @Test
  void only_a_change_of_acls_that_locks_its_user_out_needs_force() {
    ApiClient alice = console.as("alice", "alice-secret");
    var own = acl("User:alice", "alter", "cluster");
    var second = acl("User:alice", "all", "cluster");
    add(own);
    expect(201, alice.send("POST", "/api/acls", second));
    expect(200, alice.send("DELETE", "/api/acls", second));
    expect(201, alice.send("POST", "/api/acls", denyAllFrom("192.0.2.0/24")));

    assertError(alice.send("DELETE", "/api/acls", own), 428, "lose the permission ALTER");
    assertError(alice.send("POST", "/api/acls", denyAllFrom("127.0.0.0/8")), 428, "ALTER");
    var blind = acl("User:alice", "describe", "cluster", "permission", "deny");
    assertError(alice.send("POST", "/api/acls", blind), 428, "DESCRIBE");
    assertThat(expect(200, alice.get("/api/acls")).get("total").asInt()).isEqualTo(2);

    expect(200, alice.send("DELETE", "/api/acls?force", own));
    expect(403, alice.get("/api/acls"));
    add(denyAllFrom("*")); // A super user loses nothing.
  }

  private static Map<String, Object> denyAllFrom(String host) {
    return acl("User:*", "all", "cluster", "permission", "deny", "host", host);
  }

  @Test
  void the_first_acl_on_an_open_cluster_warns_of_the_lockout(@TempDir Path data)
      throws IOException {
    var settings =
        Map.of("tidelog.console.writable", "true", "allow.everyone.if.no.acl.found", "true");
    try (TestConsole open = TestConsole.secured(data, settings)) {
      ApiClient alice = open.as("alice", "alice-secret");
      var forBob = acl("User:bob", "describe", "cluster");
      assertError(alice.send("POST", "/api/acls", forBob), 428, "User:alice");
      expect(201, alice.send("POST", "/api/acls", acl("User:alice", "alter", "cluster")));
      expect(201, alice.send("POST", "/api/acls", forBob));
    }
  }

  private static Response alterQuotas(String entity, String quotas) {
    String body = "{'entity': {%s}, 'quotas': {%s}}".formatted(entity, quotas);
    return console.send("PATCH", "/api/quotas", body.replace('\'', '"'));
  }

  @Test
  void quotas_are_set_and_deleted_one_by_one_and_a_default_has_no_name() {
    String carol = "'user': 'carol', 'client-id': null";
    expect(204, alterQuotas("'ip': '192.0.2.7'", "'connection_creation_rate': 10"));
    expect(204, alterQuotas(carol, "'producer_byte_rate': 1024, 'request_percentage': 12.5"));
    expect(204, alterQuotas(carol, "'producer_byte_rate': null"));
    Map<String, String> entity = new HashMap<>(Map.of("user", "carol"));
    entity.put("client-id", null);
    assertThat(join(console.admin().describeClientQuotas(ClientQuotaFilter.all()).entities()))
        .containsEntry(new ClientQuotaEntity(entity), Map.of("request_percentage", 12.5));
    assertThat(column(get("/api/quotas").get("entries"), "/entity/ip"))
        .containsExactly("", "192.0.2.7");
    assertThat(get("/api/quotas?q=car").at("/entries/0").toString())
        .isEqualTo(
            "{\"entity\":{\"client-id\":null,\"user\":\"carol\"},"
                + "\"quotas\":{\"request_percentage\":12.5}}");

    expect(204, alterQuotas(carol, "'request_percentage': null"));
    assertThat(get("/api/quotas?q=car").get("entries")).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          ``                              | 'producer_byte_rate': 1       | empty
          'user': '*'                     | 'producer_byte_rate': 1       | no wildcard
          'user': 'User:bad'              | 'producer_byte_rate': 1       | without User:
          'topic': 'bad'                  | 'producer_byte_rate': 1       | entity type
          'user': 'bad', 'ip': '127.0.0.1'| 'producer_byte_rate': 1       | combination
          'user': 'bad'                   | ``                            | at least one
          'user': 'bad'                   | 'connection_creation_rate': 1 | Invalid configuration key
          'user': 'bad'                   | 'producer_byte_rate': 0       | greater than 0
          'user': 'bad'                   | 'producer_byte_rate': '1MB'   | expected a number
          """)
  void an_invalid_quota_is_rejected(String entity, String quotas, String error) {
    assertError(alterQuotas(entity, quotas), 400, error);
    assertThat(get("/api/quotas?q=bad").get("entries")).isEmpty();
  }

  @Test
  void the_lists_need_their_permissions_on_the_cluster() {
    ApiClient bob = console.as("bob", "bob-secret");
    for (String path : List.of("/api/users", "/api/acls", "/api/quotas")) {
      assertError(bob.get(path), 403, "CLUSTER_AUTHORIZATION_FAILED");
    }
    add(acl("User:bob", "describe", "cluster"));
    assertThat(expect(200, bob.get("/api/users")).get("mayAlter").asBoolean()).isFalse();
    expect(403, bob.get("/api/quotas"));
  }

  @Test
  void a_read_only_console_lists_and_says_what_is_not_set_up(@TempDir Path data)
      throws IOException {
    try (TestConsole plain = TestConsole.start(data, Map.of())) {
      assertThat(plain.get("/api/acls").json().get("enforced").asBoolean(true)).isFalse();
      assertThat(plain.get("/api/users").json().get("mechanisms")).isEmpty();
      for (String route :
          List.of(
              "POST /api/users",
              "PATCH /api/user",
              "DELETE /api/user",
              "POST /api/acls",
              "DELETE /api/acls",
              "PATCH /api/quotas")) {
        String[] parts = route.split(" ", 2);
        assertError(plain.send(parts[0], parts[1], "{}"), 403, "read-only");
      }
    }
  }
}
