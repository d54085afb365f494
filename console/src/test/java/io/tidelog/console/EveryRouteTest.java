package io.tidelog.console;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.Response;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.http.Route;
import io.tidelog.http.Route.Example;
import io.tidelog.http.Route.Kind;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Sends the examples of all registered routes, so that a new route is tested too. Alice may
 * describe everything and read nothing. Bob has no ACL.
 */
class EveryRouteTest {
  /** The key, the value and a header of the record each hold it. */
  private static final String SECRET = "4111-1111-card-number";

  private static TestConsole console;
  private static ApiClient alice;

  private record Request(Route route, Example example) {
    Response sendAs(ApiClient client) {
      return client.send(route.method(), example.url(), example.body());
    }

    @Override
    public String toString() {
      return route.method() + " " + example.url();
    }
  }

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    console =
        TestConsole.secured(
            data,
            Map.of(ConsoleSettings.WRITABLE, "true", RegistrySettings.ADDRESS, "127.0.0.1:0"));
    new ApiClient(console.registryUrl())
        .as("admin", "admin-secret")
        .send("POST", "/subjects/orders-value/versions", Map.of("schema", "\"int\""));
    alice = console.as("alice", "alice-secret");
    console.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
    Map<String, Object> properties = console.clientProperties();
    properties.put("transactional.id", "payments");
    try (var producer =
        new KafkaProducer<>(properties, new StringSerializer(), new StringSerializer())) {
      producer.initTransactions();
      producer.beginTransaction();
      ProducerRecord<String, String> record = new ProducerRecord<>("orders", SECRET, SECRET);
      record.headers().add(SECRET, SECRET.getBytes(StandardCharsets.UTF_8));
      producer.send(record);
      producer.commitTransaction();
    }
    var offsets = Map.of(new TopicPartition("orders", 0), new OffsetAndMetadata(1));
    console.admin().alterConsumerGroupOffsets("billing", offsets).all().get();
    List<AclBinding> acls = new ArrayList<>();
    for (String type : List.of("TOPIC", "GROUP", "TRANSACTIONAL_ID", "CLUSTER")) {
      acls.add(forAlice(AclOperation.DESCRIBE, ResourceType.valueOf(type)));
      acls.add(forAlice(AclOperation.DESCRIBE_CONFIGS, ResourceType.valueOf(type)));
    }
    console.admin().createAcls(acls).all().get();
  }

  @AfterAll
  static void stop() throws IOException {
    console.close();
  }

  private static AclBinding forAlice(AclOperation operation, ResourceType type) {
    return acl("alice", operation, type, AclPermissionType.ALLOW);
  }

  private static AclBinding acl(
      String user, AclOperation operation, ResourceType type, AclPermissionType effect) {
    return new AclBinding(
        new ResourcePattern(
            type, type == ResourceType.CLUSTER ? "kafka-cluster" : "*", PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", operation, effect));
  }

  private static List<Request> requests(Predicate<Kind> kinds) {
    List<Request> requests = new ArrayList<>();
    for (Route route : console.console().routes()) {
      if (kinds.test(route.kind())) {
        List<Example> examples =
            route.examples().isEmpty()
                ? List.of(new Example(route.pattern(), null))
                : route.examples();
        assertThat(examples).as("examples of " + route).noneMatch(one -> one.url().contains("{"));
        examples.forEach(example -> requests.add(new Request(route, example)));
      }
    }
    assertThat(requests).isNotEmpty();
    return requests;
  }

  private static List<Request> reads() {
    return requests(kind -> kind != Kind.WRITE && kind != Kind.SESSION);
  }

  /** As text, as hex, or in base64 at any of its three alignments. */
  private static boolean showsRecord(Response response) {
    byte[] secret = SECRET.getBytes(StandardCharsets.UTF_8);
    String text = response.text();
    return text.contains(SECRET)
        || text.toLowerCase(Locale.ROOT).replace(" ", "").contains(HexFormat.of().formatHex(secret))
        || Stream.of(0, 1, 2)
            .map(skip -> SECRET.substring(skip, skip + 18).getBytes(StandardCharsets.UTF_8))
            .anyMatch(part -> text.contains(Base64.getEncoder().encodeToString(part)));
  }

  private static List<String> showingRecord(ApiClient client) {
    return reads().stream()
        .filter(request -> showsRecord(request.sendAs(client)))
        .map(Request::toString)
        .toList();
  }

  @Test
  void every_example_that_changes_nothing_works_for_a_super_user() {
    for (Request request : reads()) {
      Response response = request.sendAs(console.as("admin", "admin-secret"));
      assertThat(response.status()).as(request + ": " + response).isBetween(200, 204);
    }
  }

  @Test
  void records_are_shown_exactly_while_the_user_has_read() throws Exception {
    AclBinding read = forAlice(AclOperation.READ, ResourceType.TOPIC);
    assertThat(showingRecord(alice)).isEmpty();

    console.admin().createAcls(List.of(read)).all().get();
    assertThat(showingRecord(alice))
        .anyMatch(request -> request.contains("/records"))
        .anyMatch(request -> request.contains("/raw"))
        .anyMatch(request -> request.contains("/batch?"));

    console.admin().deleteAcls(List.of(read.toFilter())).all().get();
    assertThat(showingRecord(alice)).isEmpty();
  }

  @Test
  void every_route_that_returns_a_record_shares_the_limit_for_scans() {
    assertThat(reads())
        .filteredOn(request -> showsRecord(request.sendAs(console.as("admin", "admin-secret"))))
        .isNotEmpty()
        .allMatch(request -> request.route.kind() == Kind.SCAN);
  }

  @Test
  void a_user_without_acls_learns_no_name() {
    for (Request request : reads()) {
      Response response = request.sendAs(console.as("bob", "bob-secret"));
      assertThat(response.status()).as(request + ": " + response).isLessThan(500);
      assertThat(showsRecord(response)).as(request.toString()).isFalse();
      if (request.example.url().matches(".*(orders|billing).*")) {
        assertThat(response.status()).as(request + ": " + response).isEqualTo(403);
      } else if (!request.route.pattern().equals("/api")) { // It lists the examples.
        assertThat(response.text())
            .as(request.toString())
            .doesNotContain("orders", "billing", "payments");
      }
    }
  }

  @Test
  void every_route_declares_its_permissions_and_holds_back_what_each_of_them_protects()
      throws Exception {
    assertThat(console.console().routes()).allMatch(Route::declaresAccess);
    List<AclBinding> everything =
        Stream.of(
                ResourceType.TOPIC,
                ResourceType.GROUP,
                ResourceType.TRANSACTIONAL_ID,
                ResourceType.CLUSTER)
            .map(type -> acl("bob", AclOperation.ALL, type, AclPermissionType.ALLOW))
            .toList();
    // The first two would replace the permission on a topic, and a node may see everything.
    List<AclBinding> always =
        Stream.of(AclOperation.CREATE, AclOperation.DELETE, AclOperation.CLUSTER_ACTION)
            .map(operation -> acl("bob", operation, ResourceType.CLUSTER, AclPermissionType.DENY))
            .toList();
    console
        .admin()
        .createAcls(Stream.concat(everything.stream(), always.stream()).toList())
        .all()
        .get();
    SoftAssertions all = new SoftAssertions();
    try {
      for (Permission permission : Permission.values()) {
        List<Request> declaring =
            requests(_ -> true).stream()
                .filter(one -> one.route.permissions().containsKey(permission))
                .toList();
        if (!declaring.isEmpty()) {
          checkWithout(permission, declaring, all);
        }
      }
    } finally {
      var ofBob =
          new AccessControlEntryFilter("User:bob", null, AclOperation.ANY, AclPermissionType.ANY);
      console
          .admin()
          .deleteAcls(List.of(new AclBindingFilter(ResourcePatternFilter.ANY, ofBob)))
          .all()
          .get();
    }
    all.assertAll();
  }

  private static void checkWithout(
      Permission permission, List<Request> requests, SoftAssertions all) throws Exception {
    AclBinding denial =
        acl("bob", permission.operation(), permission.resourceType(), AclPermissionType.DENY);
    console.admin().createAcls(List.of(denial)).all().get();
    String name =
        switch (permission.resourceType()) {
          case GROUP -> "billing";
          case TRANSACTIONAL_ID -> "payments";
          default -> "orders";
        };
    for (Request request : requests) {
      Response response = request.sendAs(console.as("bob", "bob-secret"));
      String what = request + " without " + permission + ": " + response;
      switch (request.route.permissions().get(permission)) {
        case REJECTED -> all.assertThat(response.status()).as(what).isEqualTo(403);
        case LEFT_OUT -> all.assertThat(response.text()).as(what).doesNotContain(name);
      }
    }
    console.admin().deleteAcls(List.of(denial.toFilter())).all().get();
  }

  @Test
  void a_writable_console_changes_nothing_that_the_acls_forbid() {
    for (Request request : requests(kind -> kind == Kind.WRITE)) {
      Response response = request.sendAs(alice);
      assertThat(response.status()).as(request + ": " + response).isEqualTo(403);
    }
  }

  @Test
  void without_a_login_only_health_checks_respond() {
    for (Request request : requests(kind -> kind != Kind.SESSION)) {
      assertThat(request.sendAs(console.anonymous()).status())
          .as(request.toString())
          .isEqualTo(request.route.kind() == Kind.HEALTH ? 200 : 401);
    }
  }

  @Test
  void a_foreign_origin_is_rejected_even_with_a_login() {
    ApiClient foreign = console.as("admin", "admin-secret").with("Origin", "https://other.example");
    for (Request request : requests(kind -> true)) {
      assertThat(request.sendAs(foreign).status()).as(request.toString()).isEqualTo(403);
    }
  }

  @Test
  void a_bad_value_for_any_parameter_is_never_a_server_error() {
    for (Request request : reads()) {
      String url = request.example.url();
      for (String name : request.route.params().keySet()) {
        String without = url.replaceFirst("(?<=[?&])" + name + "=[^&]*", "");
        for (String value : List.of("", "-1", "%3Cb%3E%00", "9223372036854775807")) {
          String bad = without + (url.contains("?") ? "&" : "?") + name + "=" + value;
          Response response = console.send(request.route.method(), bad, request.example.body());
          assertThat(response.status()).as(bad + ": " + response).isLessThan(500);
        }
      }
    }
  }

  @Test
  void the_index_describes_every_route_and_parameter() {
    List<String> described = new ArrayList<>();
    for (JsonNode route : alice.get("/api").json().get("routes")) {
      String name = route.get("method").asText() + " " + route.get("path").asText();
      described.add(name);
      assertThat(route.get("summary").asText()).as(name).endsWith(".");
      assertThat(route.get("params")).as(name).allMatch(text -> text.asText().endsWith("."));
    }
    assertThat(described)
        .containsExactlyInAnyOrderElementsOf(
            console.console().routes().stream().map(Route::toString).toList());
  }
}
