package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.CreateAclsRequest;
import org.apache.kafka.network.RequestConvertToJson;
import org.awaitility.Awaitility;

/**
 * Kafka or Tidelog with an authorizer and SASL users, and the resources that the cases refer to.
 */
final class AuthorizingBroker implements Closeable {
  private static final String PASSWORD = "password";
  private static final Uuid UNKNOWN_ID = new Uuid(7, 7);
  private static final int ID_CHARS = 22;
  private static final String LONG_TIMEOUT_MS = "900000";

  private final int port;
  private final Map<String, RawClient> connections = new HashMap<>();
  private final Map<String, String> topicIds = new HashMap<>();
  private String hmac;

  AuthorizingBroker(int saslPort) {
    this.port = saslPort;
  }

  /** The whole settings file. The two brokers differ only in their directory and ports. */
  static Map<String, String> settings(Path data, int plainPort, int saslPort, List<String> users)
      throws IOException {
    int controllerPort = Ports.free();
    String listeners =
        "PLAINTEXT://127.0.0.1:" + plainPort + ",SASL_PLAINTEXT://127.0.0.1:" + saslPort;
    String passwords =
        users.stream()
            .map(user -> "user_" + user + "=\"" + PASSWORD + "\"")
            .collect(Collectors.joining(" "));
    Map<String, String> settings = new HashMap<>(KafkaProcess.quick());
    settings.put("listeners", listeners + ",CONTROLLER://127.0.0.1:" + controllerPort);
    settings.put("advertised.listeners", listeners);
    settings.put(
        "listener.security.protocol.map",
        "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required " + passwords + ";");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    // Kafka's broker and controller talk to each other as the anonymous user.
    settings.put("super.users", "User:ANONYMOUS;User:" + AuthorizedUsers.SUPER_USER);
    settings.put("delegation.token.secret.key", "token-secret");
    settings.putAll(Queues.QUICK);
    for (String protocol : List.of("consumer", "streams", "share")) {
      settings.put("group." + protocol + ".session.timeout.ms", LONG_TIMEOUT_MS);
      settings.put("group." + protocol + ".max.session.timeout.ms", LONG_TIMEOUT_MS);
    }
    settings.put("group.streams.initial.rebalance.delay.ms", "0");
    return KafkaNode.on(ChildJvm.java(), "", data, plainPort, controllerPort)
        .with(settings)
        .settings();
  }

  JsonNode call(String user, ApiMessage request, short version) throws IOException {
    if (!connections.containsKey(user)) {
      connections.put(user, RawClient.connect("127.0.0.1:" + port).logIn(user, PASSWORD));
    }
    return RequestConvertToJson.response(connections.get(user).call(request, version), version);
  }

  /** Sends a request at its newest version. It may use $id:NAME and $hmac. */
  JsonNode call(String user, ApiKeys api, String yaml) throws IOException {
    return call(user, api, api.latestVersion(false), yaml);
  }

  private JsonNode call(String user, ApiKeys api, short version, String yaml) throws IOException {
    return call(
        user, YamlRequests.build(api, version, YamlRequests.parse(yaml), this::variable), version);
  }

  JsonNode asSuperUser(ApiKeys api, String yaml) throws Exception {
    return untilSuccess(() -> call(AuthorizedUsers.SUPER_USER, api, yaml));
  }

  /** Kafka applies metadata changes and loads its coordinators after it has responded. */
  static JsonNode until(Callable<JsonNode> call, Predicate<JsonNode> isDone) {
    return Awaitility.await()
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(50))
        .atMost(60, TimeUnit.SECONDS)
        .until(call, isDone);
  }

  private static JsonNode untilSuccess(Callable<JsonNode> call) {
    return until(
        call,
        response ->
            Stream.of("errorCode", "partitionErrorCode")
                .flatMap(name -> response.findValues(name).stream())
                .allMatch(code -> code.asInt() == 0));
  }

  String variable(String name) {
    if (name.equals("$hmac")) {
      return hmac;
    }
    assertThat(name).startsWith("$id:");
    return topicIds.getOrDefault(name.substring("$id:".length()), UNKNOWN_ID.toString());
  }

  /** The name of the topic with this id, or the text itself. */
  String withoutId(String text) {
    if (text.length() != ID_CHARS) {
      return text;
    }
    return topicIds.entrySet().stream()
        .filter(topic -> topic.getValue().equals(text))
        .map(topic -> "id of " + topic.getKey())
        .findFirst()
        .orElse(text);
  }

  void createTopic(String name) throws Exception {
    JsonNode created =
        asSuperUser(
            ApiKeys.CREATE_TOPICS,
            "{timeoutMs: 30000, topics: [{name: %s, numPartitions: 1, replicationFactor: 1}]}"
                .formatted(name));
    topicIds.put(name, created.findValue("topicId").asText());
  }

  void produce(String topic) throws Exception {
    asSuperUser(
        ApiKeys.PRODUCE,
        "{acks: -1, timeoutMs: 30000, topicData: [{topicId: '$id:%s', partitionData: [{index: 0, records: plain}]}]}"
            .formatted(topic));
  }

  void createAcls(List<AclBinding> acls) throws IOException {
    CreateAclsRequestData request =
        new CreateAclsRequestData()
            .setCreations(acls.stream().map(CreateAclsRequest::aclCreation).toList());
    JsonNode created =
        call(AuthorizedUsers.SUPER_USER, request, ApiKeys.CREATE_ACLS.latestVersion());
    assertThat(created.findValuesAsText("errorCode")).as(created.toString()).containsOnly("0");
  }

  /** Creates the topics, groups, open transactions and the token that the cases refer to. */
  void fill() throws Exception {
    for (String topic : List.of("app-a", "app-b", "secret-a")) {
      createTopic(topic);
      produce(topic);
    }
    for (String prefix : List.of("app", "secret")) {
      commitOffsets(prefix + "-group");
      openTransaction(prefix + "-txn");
    }
    for (String suffix : List.of("consumers", "streams")) {
      Map<String, String> topics =
          Map.of(
              "app-" + suffix,
              "app-a",
              "app-" + suffix + "-of-secret",
              "secret-a",
              "secret-" + suffix,
              "app-a");
      for (Map.Entry<String, String> group : topics.entrySet()) {
        join(suffix.equals("streams"), group.getKey(), group.getValue());
      }
    }
    createShareGroups();
    for (JsonNode topic : asSuperUser(ApiKeys.METADATA, "{topics: null}").get("topics")) {
      topicIds.put(topic.get("name").asText(), topic.get("topicId").asText());
    }
    hmac =
        asSuperUser(
                ApiKeys.CREATE_DELEGATION_TOKEN,
                "{ownerPrincipalType: User, ownerPrincipalName: prefixed, renewers: [{principalType: User, principalName: literal}], maxLifetimeMs: -1}")
            .get("hmac")
            .asText();
    until(
        () -> asSuperUser(ApiKeys.DESCRIBE_DELEGATION_TOKEN, "{owners: null}"),
        tokens -> !tokens.get("tokens").isEmpty());
  }

  /** The first two have offsets and no member; the others have a member with its partition. */
  private void createShareGroups() throws Exception {
    for (String group : List.of("app-queue", "secret-queue")) {
      asSuperUser(
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          "{groupId: %s, topics: [{topicName: app-a, partitions: [{partitionIndex: 0}]}, {topicName: secret-a, partitions: [{partitionIndex: 0}]}]}"
              .formatted(group));
    }
    for (String topic : List.of("app-a", "secret-a")) {
      String group = "app-shares-of-" + topic;
      ApiKeys api = ApiKeys.SHARE_GROUP_HEARTBEAT;
      heartbeatUntil(
          AuthorizedUsers.SUPER_USER,
          api,
          group,
          asSuperUser(
              api,
              "{groupId: %s, memberId: member, subscribedTopicNames: [%s]}"
                  .formatted(group, topic)),
          response -> !response.findValues("partitions").isEmpty());
    }
  }

  private void commitOffsets(String group) throws Exception {
    asSuperUser(ApiKeys.FIND_COORDINATOR, "{coordinatorKeys: [%s]}".formatted(group));
    for (String topic : List.of("app-a", "secret-a")) {
      asSuperUser(
          ApiKeys.OFFSET_COMMIT,
          "{groupId: %s, generationIdOrMemberEpoch: -1, topics: [{topicId: '$id:%s', partitions: [{partitionIndex: 0, committedOffset: 1}]}]}"
              .formatted(group, topic));
    }
  }

  private void openTransaction(String id) throws Exception {
    asSuperUser(ApiKeys.FIND_COORDINATOR, "{keyType: 1, coordinatorKeys: [%s]}".formatted(id));
    JsonNode producer =
        asSuperUser(
            ApiKeys.INIT_PRODUCER_ID,
            "{transactionalId: %s, transactionTimeoutMs: %s}".formatted(id, LONG_TIMEOUT_MS));
    asSuperUser(
        ApiKeys.ADD_PARTITIONS_TO_TXN,
        "{transactions: [{transactionalId: %s, producerId: %s, producerEpoch: %s, topics: [{name: app-a, partitions: [0]}, {name: secret-a, partitions: [0]}]}]}"
            .formatted(id, producer.get("producerId"), producer.get("producerEpoch")));
  }

  /** Adds one member to a new group, and waits until it has its partition. */
  private void join(boolean isStreams, String group, String topic) throws Exception {
    ApiKeys api = isStreams ? ApiKeys.STREAMS_GROUP_HEARTBEAT : ApiKeys.CONSUMER_GROUP_HEARTBEAT;
    String joining =
        isStreams
            ? streamsJoin(group, topic, "")
            : consumerJoin(group, "subscribedTopicNames: [" + topic + "]");
    heartbeatUntil(
        AuthorizedUsers.SUPER_USER,
        api,
        group,
        asSuperUser(api, joining),
        response -> !response.findValues("partitions").isEmpty());
  }

  static String consumerJoin(String group, String subscription) {
    return "{groupId: %s, memberId: member, rebalanceTimeoutMs: %s, topicPartitions: [], %s}"
        .formatted(group, LONG_TIMEOUT_MS, subscription);
  }

  static String streamsJoin(String group, String source, String changelogs) {
    return "{groupId: %s, memberId: member, processId: p, rebalanceTimeoutMs: %s, activeTasks: [], standbyTasks: [], warmupTasks: [], topology: {subtopologies: [{subtopologyId: '0', sourceTopics: [%s], stateChangelogTopics: [%s]}]}}"
        .formatted(group, LONG_TIMEOUT_MS, source, changelogs);
  }

  /** Sends heartbeats for the member that has joined, and returns the first matching response. */
  JsonNode heartbeatUntil(
      String user, ApiKeys api, String group, JsonNode joined, Predicate<JsonNode> isDone) {
    List<JsonNode> responses = new ArrayList<>(List.of(joined));
    return until(
        () -> {
          JsonNode last = responses.get(responses.size() - 1);
          assertThat(last.get("errorCode").asInt()).as(last.toString()).isZero();
          if (!isDone.test(last)) {
            responses.add(
                call(
                    user,
                    api,
                    "{groupId: %s, memberId: member, memberEpoch: %s}"
                        .formatted(group, last.get("memberEpoch"))));
          }
          return last;
        },
        isDone);
  }

  @Override
  public void close() throws IOException {
    for (RawClient connection : connections.values()) {
      connection.close();
    }
  }
}
