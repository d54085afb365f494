package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.Sample;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kafka 4.4.0 and Tidelog, with the same settings and ACLs, get the same requests from the same
 * users. Error codes and everything visible in the responses must be equal.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class AuthorizationAsKafkaIT {
  private static final AuthorizedUsers USERS = new AuthorizedUsers();

  /**
   * All users get the newest version. This one also gets the older ones, and all do in a long run.
   */
  private static final String AT_EVERY_VERSION = "prefixed";

  private static final List<Resources> RESOURCES =
      List.of(
          new Resources("app-a", "app-group", "app-txn"),
          new Resources("secret-a", "secret-group", "secret-txn"),
          new Resources("app-missing", "app-missing", "app-missing"),
          new Resources("secret-missing", "secret-missing", "secret-missing"));

  private static KafkaProcess kafkaProcess;
  private static Broker tidelogBroker;
  private static AuthorizingBroker kafka;
  private static AuthorizingBroker tidelog;

  /** What Kafka showed each user at the newest version. */
  private final Map<ApiKeys, Map<String, List<String>>> shown = new EnumMap<>(ApiKeys.class);

  private final PrintStream standardError = System.err;
  private final ByteArrayOutputStream log = new ByteArrayOutputStream();
  private int names;

  private record Resources(String topic, String group, String txn) {}

  Class<? extends StandardAuthorizer> authorizer() {
    return StandardAuthorizer.class;
  }

  @BeforeAll
  void start(@TempDir Path directory) throws Exception {
    Path data = directory.resolve("kafka");
    int plainPort = Ports.free();
    int saslPort = Ports.free();
    Map<String, String> settings =
        AuthorizingBroker.settings(data, plainPort, saslPort, USERS.names());
    KafkaProcess.format(data, settings);
    kafkaProcess = KafkaProcess.start(data, settings, plainPort);
    kafka = new AuthorizingBroker(saslPort);

    saslPort = Ports.free();
    tidelogBroker =
        Broker.start(
            BrokerSettings.of(
                    AuthorizingBroker.settings(
                        directory.resolve("tidelog"), Ports.free(), saslPort, USERS.names()))
                .with("authorizer.class.name", authorizer().getName()));
    tidelog = new AuthorizingBroker(saslPort);

    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      // First, so that Kafka's broker has applied them when it shows the topics.
      broker.createAcls(USERS.acls());
      broker.fill();
    }
  }

  @AfterAll
  static void stop() throws Exception {
    Utils.closeAll(kafka, tidelog, tidelogBroker == null ? null : tidelogBroker::close);
    if (kafkaProcess != null) {
      kafkaProcess.kill();
    }
  }

  /** Keeps thousands of audit lines out of the build's output. */
  @BeforeEach
  void captureLog() {
    System.setErr(new PrintStream(log, true, UTF_8));
  }

  @AfterEach
  void printLogWithoutAuditLines() {
    System.setErr(standardError);
    log.toString(UTF_8)
        .lines()
        .filter(line -> !line.contains(" is Denied "))
        .forEach(standardError::println);
  }

  @Test
  void every_served_api_has_a_case() throws IOException {
    // Every connection of this test logs in with these two.
    Set<ApiKeys> covered = EnumSet.of(ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);
    AuthorizationCase.all().forEach(one -> covered.add(one.api()));
    JsonNode served =
        tidelog.call(
            "nobody",
            ApiKeys.API_VERSIONS,
            "{clientSoftwareName: test, clientSoftwareVersion: '1'}");
    assertThat(served.findValues("apiKey").stream().map(key -> ApiKeys.forId(key.asInt())))
        .containsExactlyInAnyOrderElementsOf(covered);
  }

  /** Runs first, because the other tests add resources that would show in its listings. */
  @Test
  @Order(1)
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void every_api_gives_every_user_the_same_errors_and_shows_the_same() throws Exception {
    List<String> differences = new ArrayList<>();
    for (AuthorizationCase one : AuthorizationCase.all()) {
      List<String> ofCase = new ArrayList<>();
      for (short version = one.newestVersion(); version >= one.oldestVersion(); version--) {
        for (String user : USERS.names()) {
          if (version == one.newestVersion()
              || user.equals(AT_EVERY_VERSION)
              || Sample.isLongRun()) {
            for (Resources resources :
                one.uses("topic|id|group|txn") ? RESOURCES : RESOURCES.subList(0, 1)) {
              compare(one, version, user, resources).ifPresent(ofCase::add);
            }
          }
        }
      }
      if (!ofCase.isEmpty()) {
        differences.add(
            "%n%d differences for %s, the first:%n%s"
                .formatted(ofCase.size(), one.entry(), ofCase.get(0)));
      }
    }
    assertThat(String.join("\n", differences)).isEmpty();

    // Equal responses prove nothing about a request that fails before it is authorized.
    assertThat(shown.keySet())
        .filteredOn(api -> Set.copyOf(shown.get(api).values()).size() == 1)
        .as("APIs whose cases do not depend on the user")
        .containsExactly(ApiKeys.API_VERSIONS);
  }

  private Optional<String> compare(
      AuthorizationCase one, short version, String user, Resources resources) throws Exception {
    String fresh = "app-fresh-" + names++;
    List<String> responses = new ArrayList<>();
    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      if (one.uses("doomed|doomedId")) {
        broker.createTopic(fresh);
      }
      ApiMessage request =
          YamlRequests.build(
              one.api(),
              version,
              one.request(),
              name ->
                  switch (name) {
                    case "$topic" -> resources.topic;
                    case "$id" -> broker.variable("$id:" + resources.topic);
                    case "$group" -> resources.group;
                    case "$txn" -> resources.txn;
                    case "$fresh", "$doomed" -> fresh;
                    case "$doomedId" -> broker.variable("$id:" + fresh);
                    default -> broker.variable(name);
                  });
      try {
        responses.add(one.visiblePart(broker.call(user, request, version), broker));
      } catch (IOException e) {
        throw new IOException(
            "%s gave %s no response to v%d of %s"
                .formatted(broker == kafka ? "Kafka" : "Tidelog", user, version, request),
            e);
      }
    }
    if (version == one.newestVersion()) {
      shown
          .computeIfAbsent(one.api(), api -> new HashMap<>())
          .computeIfAbsent(user, name -> new ArrayList<>())
          .add(responses.get(0).replace(fresh, ""));
    }
    return responses.get(0).equals(responses.get(1))
        ? Optional.empty()
        : Optional.of(
            "v%d as %s with %s%n  Kafka:   %s%n  Tidelog: %s"
                .formatted(version, user, resources, responses.get(0), responses.get(1)));
  }

  @Test
  void a_regex_subscription_matches_only_topics_that_the_member_may_describe() throws Exception {
    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      ApiKeys api = ApiKeys.CONSUMER_GROUP_HEARTBEAT;
      JsonNode joined =
          broker.call(
              "prefixed",
              api,
              AuthorizingBroker.consumerJoin("app-regex", "subscribedTopicRegex: '.*-a'"));
      JsonNode assigned =
          broker.heartbeatUntil(
              "prefixed",
              api,
              "app-regex",
              joined,
              response -> response.findValue("topicId") != null);
      assertThat(assigned.findValuesAsText("topicId"))
          .map(broker::withoutId)
          .containsExactly("id of app-a");
    }
  }

  @Test
  void a_streams_group_creates_its_topics_only_for_a_member_that_may_create_them()
      throws Exception {
    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      ApiKeys api = ApiKeys.STREAMS_GROUP_HEARTBEAT;
      JsonNode denied =
          broker.call(
              "TOPIC-READ",
              api,
              AuthorizingBroker.streamsJoin("app-denied", "app-a", "{name: app-denied-log}"));
      assertThat(denied.findValuesAsText("statusDetail"))
          .anyMatch(detail -> detail.endsWith("Unauthorized to CREATE on topics app-denied-log."));

      broker.call(
          "prefixed",
          api,
          AuthorizingBroker.streamsJoin("app-allowed", "app-a", "{name: app-allowed-log}"));
      JsonNode topics =
          AuthorizingBroker.until(
              () -> broker.asSuperUser(ApiKeys.METADATA, "{topics: null}"),
              all -> all.findValuesAsText("name").contains("app-allowed-log"));
      assertThat(topics.findValuesAsText("name")).doesNotContain("app-denied-log");
    }
  }

  @Test
  void a_fetch_session_gives_another_user_no_records() throws Exception {
    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      int session = openSession(broker, "wildcard", "secret-a");
      assertDenied(broker.call("prefixed", ApiKeys.FETCH, nextFetch(session, 1)));
      assertThat(
              broker
                  .call("wildcard", ApiKeys.FETCH, nextFetch(session, 2))
                  .findValue("recordsSizeInBytes")
                  .asInt())
          .isPositive();
    }
  }

  @Test
  void a_removed_acl_takes_effect_inside_a_fetch_session() throws Exception {
    for (AuthorizingBroker broker : List.of(kafka, tidelog)) {
      broker.createAcls(
          List.of(
              new AclBinding(
                  new ResourcePattern(ResourceType.TOPIC, "secret-revoked", PatternType.LITERAL),
                  new AccessControlEntry(
                      "User:nobody", "*", AclOperation.READ, AclPermissionType.ALLOW))));
      broker.createTopic("secret-revoked");
      broker.produce("secret-revoked");
      int session = openSession(broker, "nobody", "secret-revoked");

      broker.asSuperUser(
          ApiKeys.DELETE_ACLS,
          "{filters: [{resourceTypeFilter: 2, resourceNameFilter: secret-revoked, patternTypeFilter: 3, principalFilter: null, hostFilter: null, operation: 1, permissionType: 1}]}");
      // Kafka's broker has applied the removal when it serves a topic that was created later.
      broker.createTopic("secret-later");
      broker.produce("secret-later");

      assertDenied(broker.call("nobody", ApiKeys.FETCH, nextFetch(session, 1)));
    }
  }

  private static int openSession(AuthorizingBroker broker, String user, String topic)
      throws IOException {
    JsonNode first =
        broker.call(
            user,
            ApiKeys.FETCH,
            "{sessionEpoch: 0, topics: [{topicId: '$id:%s', partitions: [{partition: 0, partitionMaxBytes: 1}]}]}"
                .formatted(topic));
    assertThat(first.findValue("recordsSizeInBytes").asInt()).isPositive();
    assertThat(first.get("sessionId").asInt()).isPositive();
    return first.get("sessionId").asInt();
  }

  private static String nextFetch(int session, int epoch) {
    return "{sessionId: %d, sessionEpoch: %d}".formatted(session, epoch);
  }

  private static void assertDenied(JsonNode fetched) {
    JsonNode partition = fetched.findValue("partitions").get(0);
    assertThat(Errors.forCode(partition.get("errorCode").shortValue()))
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED);
    assertThat(partition.get("recordsSizeInBytes").asInt()).isZero();
    assertThat(partition.get("highWatermark").asLong()).isEqualTo(-1);
  }
}
