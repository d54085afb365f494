package io.tidelog.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.activity.Change;
import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.feature.JsonCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.ReportConfigs;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.GroupFacts;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.security.acl.Permission;
import io.tidelog.share.InFlight;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The private calls of a node. Bob may use the names that start with "bob", and nothing else. */
class EveryCallTest {
  private static final String MEMORY = "tidelog.max.request.memory.bytes";
  private static final String WIDE = "bob-wide";
  private static final int PARTITIONS = 50;
  private static final Pattern DECLARATION =
      Pattern.compile("new (?:JsonCall<>|LineCall)\\(\\s*\"([^\"]+)\",[^;]*?Permission\\.(\\w+)");

  private static TestConsole node;
  private static int id;

  @BeforeAll
  static void start(@TempDir Path data) throws Exception {
    node =
        TestConsole.secured(
            data,
            Map.of(
                MEMORY,
                "2000000",
                RegistrySettings.ADDRESS,
                "127.0.0.1:0",
                "tidelog.durability",
                "page-cache"));
    id = node.broker().internals().node().cache().node().nodeId();
    node.admin()
        .createTopics(
            List.of(
                new NewTopic("payroll", 1, (short) 1),
                new NewTopic("bob-own", 1, (short) 1),
                new NewTopic(WIDE, PARTITIONS, (short) 1)))
        .all()
        .get();
    node.admin()
        .createAcls(
            List.of(
                allow("bob", ResourceType.TOPIC, "bob"), allow("bob", ResourceType.GROUP, "bob")))
        .all()
        .get();
    commit("accounts", "payroll", 1);
  }

  @AfterAll
  static void stop() throws IOException {
    node.close();
  }

  private static AclBinding allow(String user, ResourceType type, String prefix) {
    return new AclBinding(
        new ResourcePattern(type, prefix, PatternType.PREFIXED),
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }

  private static void commit(String group, String topic, int partitions) throws Exception {
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int i = 0; i < partitions; i++) {
      offsets.put(new TopicPartition(topic, i), new OffsetAndMetadata(0));
    }
    node.admin().alterConsumerGroupOffsets(group, offsets).all().get();
  }

  private static RawClient as(String user) throws IOException {
    return RawClient.connect(node.bootstrap()).logIn(user, user + "-secret");
  }

  private static DescribeConfigsResponseData send(String user, DescribeConfigsRequestData request)
      throws IOException {
    try (RawClient client = as(user)) {
      return (DescribeConfigsResponseData) client.call(request).data();
    }
  }

  private static <Q, R> R ask(String user, JsonCall<Q, R> call, Q query) throws IOException {
    return call.result(send(user, call.request(id, query))).orElseThrow();
  }

  private static DescribeConfigsResult sendJson(String user, String call, String json)
      throws IOException {
    List<String> keys = new ArrayList<>(List.of(call));
    for (int at = 0; at < json.length(); at += 10_000) {
      keys.add(json.substring(at, Math.min(json.length(), at + 10_000)));
    }
    return send(user, ReportConfigs.request(id, keys)).results().getFirst();
  }

  /** Those that this node serves, and those that the sources of any module declare. */
  private static Map<String, Permission> calls() throws IOException {
    Map<String, Permission> calls = new TreeMap<>();
    ReportConfigs.CALLS.forEach(name -> calls.put(name, Permission.DESCRIBE_CLUSTER));
    for (NodeFeature feature : node.broker().internals().node().features().all(NodeFeature.class)) {
      feature.calls().forEach(call -> calls.put(call.name(), call.permission()));
    }
    try (Stream<Path> modules = Files.list(Path.of(".."))) {
      for (Path sources :
          modules.map(one -> one.resolve("src/main/java")).filter(Files::isDirectory).toList()) {
        try (Stream<Path> files = Files.walk(sources)) {
          for (Path file : files.filter(one -> one.toString().endsWith(".java")).toList()) {
            for (Matcher found = DECLARATION.matcher(Files.readString(file)); found.find(); ) {
              calls.put(found.group(1), Permission.valueOf(found.group(2)));
            }
          }
        }
      }
    }
    return calls;
  }

  @Test
  void the_manual_lists_every_call_with_the_permission_that_it_declares() throws IOException {
    Map<String, String> declared = new TreeMap<>();
    calls()
        .forEach((name, permission) ->
            declared.put(
                name,
                (permission.operation() + " on " + permission.resourceType())
                    .replace("_", "")
                    .toLowerCase(Locale.ROOT)));
    Map<String, String> documented = new TreeMap<>();
    for (String row : Files.readAllLines(Path.of("../docs/reference/permissions.md"))) {
      if (row.startsWith("| `tidelog.")) {
        String[] cells = row.split("\\|", -1);
        for (String name : cells[1].split(",", -1)) {
          documented.put(name.strip().replace("`", ""), cells[2].strip().toLowerCase(Locale.ROOT));
        }
      }
    }

    assertThat(documented).isEqualTo(declared);
  }

  @Test
  void no_call_shows_anything_to_a_user_without_its_permission() throws IOException {
    String query =
        "{\"group\":\"accounts\",\"groups\":[\"accounts\"],\"wanted\":[{\"topic\":\"payroll\"}]}";
    Set<String> showing = new TreeSet<>();
    for (var call : calls().entrySet()) {
      DescribeConfigsResult result = sendJson("bob", call.getKey(), query);
      assertThat(result.toString()).as(call.getKey()).doesNotContain("accounts", "payroll");
      if (call.getValue().resourceType() == ResourceType.CLUSTER) {
        assertThat(result.errorCode())
            .as(call.getKey())
            .isEqualTo(Errors.CLUSTER_AUTHORIZATION_FAILED.code());
      }
      if (call.getKey().contains("group")
          && sendJson("admin", call.getKey(), query).toString().contains("payroll")) {
        showing.add(call.getKey());
      }
    }
    assertThat(showing)
        .contains("tidelog.group", "tidelog.groups", "tidelog.group-ages", "tidelog.group-logs");
    assertThat(InFlight.read("accounts", send("bob", InFlight.request("accounts")))).isEmpty();
    assertThat(InFlight.read("accounts", send("admin", InFlight.request("accounts")))).isPresent();
  }

  @Test
  void a_repeated_group_is_examined_once() throws IOException {
    var query = new GroupAges.Query(Collections.nCopies(GroupAges.MAX_GROUPS, "accounts"));

    assertThat(ask("admin", GroupFacts.LIST_CALL, query).size()).isOne();
  }

  @Test
  void the_ages_of_many_offsets_come_in_parts() throws Exception {
    List<String> groups = IntStream.range(0, 203).mapToObj(i -> "bob-many-" + i).toList();
    for (String group : groups) {
      commit(group, WIDE, PARTITIONS);
    }

    GroupAges.Result first = ask("bob", GroupAges.CALL, new GroupAges.Query(groups));
    GroupAges.Result rest = ask("bob", GroupAges.CALL, new GroupAges.Query(first.postponed()));

    assertThat(first.groups()).hasSize(200);
    assertThat(rest.groups()).hasSize(3).allMatch(one -> one.partitions().size() == PARTITIONS);
    assertThat(rest.postponed()).isEmpty();
  }

  @Test
  void a_query_or_a_result_over_the_budget_gets_an_error_that_names_the_limit() throws IOException {
    String manyValues = "{\"groups\":[" + "\"a\",".repeat(100_000) + "\"a\"]}";
    String largeResult =
        "{\"wanted\":[" + "{\"topic\":\"payroll\"},".repeat(7_000) + "{\"topic\":\"a\"}]}";

    for (int round = 0; round < 2; round++) { // The first round must give its heap back.
      for (var result :
          List.of(
              sendJson("bob", "tidelog.groups", manyValues),
              sendJson("admin", "tidelog.group-logs", largeResult))) {
        assertThat(Errors.forCode(result.errorCode())).isEqualTo(Errors.POLICY_VIOLATION);
        assertThat(result.errorMessage()).contains(MEMORY);
      }
    }
  }

  @Test
  void a_query_without_its_fields_is_invalid() throws IOException {
    for (String json :
        List.of(
            "{}", "{\"wanted\":[null]}", "{\"wanted\":[{}]}", "{\"wanted\":[],\"inquiry\":{}}")) {
      assertThat(sendJson("admin", "tidelog.group-logs", json).errorCode())
          .as(json)
          .isEqualTo(Errors.INVALID_REQUEST.code());
    }
  }

  /** Becomes the only member of a classic group, which assigns itself what it likes. */
  private static void join(RawClient client, String group, TopicPartition assigned)
      throws IOException {
    var join =
        new JoinGroupRequestData()
            .setGroupId(group)
            .setProtocolType("consumer")
            .setSessionTimeoutMs(60_000)
            .setRebalanceTimeoutMs(60_000)
            .setReason("a reason");
    ByteBuffer subscription = ConsumerProtocol.serializeSubscription(new Subscription(List.of()));
    join.protocols()
        .add(
            new JoinGroupRequestData.JoinGroupRequestProtocol()
                .setName("range")
                .setMetadata(Utils.toArray(subscription)));
    join.setMemberId(((JoinGroupResponseData) client.call(join).data()).memberId());
    var joined = (JoinGroupResponseData) client.call(join).data();
    var assignment =
        new SyncGroupRequestData.SyncGroupRequestAssignment()
            .setMemberId(joined.memberId())
            .setAssignment(
                Utils.toArray(
                    ConsumerProtocol.serializeAssignment(new Assignment(List.of(assigned)))));
    var sync =
        new SyncGroupRequestData()
            .setGroupId(group)
            .setMemberId(joined.memberId())
            .setGenerationId(joined.generationId())
            .setAssignments(List.of(assignment));
    assertThat(client.errorOf(sync, 3)).isEqualTo(Errors.NONE);
  }

  private static Errors fetch(RawClient client, String topic, long offset) throws IOException {
    var partition =
        new FetchRequestData.FetchPartition().setFetchOffset(offset).setPartitionMaxBytes(1000);
    var wanted =
        new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(List.of(partition));
    return client.errorOf(new FetchRequestData().setTopics(List.of(wanted)), 12);
  }

  @Test
  void a_group_shows_neither_the_position_nor_the_error_of_another_user_with_its_client_id()
      throws Exception {
    try (RawClient bob = as("bob").as("shared");
        RawClient other = as("admin").as("shared")) {
      join(bob, "bob-curious", new TopicPartition("bob-own", 0));
      assertThat(fetch(other, "bob-own", 0)).isEqualTo(Errors.NONE);
      assertThat(fetch(other, "payroll", 99)).isEqualTo(Errors.OFFSET_OUT_OF_RANGE);
      var query = new GroupFacts.Query("bob-curious");

      GroupFacts facts = ask("bob", GroupFacts.CALL, query);
      assertThat(facts.partitions().getFirst().reader()).isNull();
      assertThat(facts.errors()).isEmpty();

      fetch(bob, "bob-own", 0);
      await()
          .until(() -> ask("bob", GroupFacts.CALL, query).partitions().getFirst().reader() != null);
      assertThat(send("bob", GroupFacts.CALL.request(id, query)).toString())
          .doesNotContain("User:");
    }
  }

  @Test
  void a_node_of_0_8_names_no_users_and_still_learns_of_the_readers() throws IOException {
    try (RawClient reader = as("bob").as("old")) {
      fetch(reader, WIDE, 0);
      String query =
          """
          {"wanted":[{"topic":"bob-wide","partition":0,"offset":0}],
           "inquiry":{"group":"g","callers":[{"clientId":"old","host":"127.0.0.1"}],"skipsCrc":true}}\
          """;

      await()
          .until(
              () -> sendJson("admin", "tidelog.group-logs", query).toString().contains("\"old\""));
    }
  }

  @Test
  void the_facts_are_the_same_whether_or_not_a_hidden_partition_exists() throws Exception {
    for (String topic : List.of("payroll", "absent")) {
      String group = "bob-probes-" + topic.length();
      commit(group, "bob-own", 1);
      try (RawClient bob = as("bob")) {
        join(bob, group, new TopicPartition(topic, 0));

        GroupFacts facts = ask("bob", GroupFacts.CALL, new GroupFacts.Query(group));

        assertThat(facts.history()).as(topic).isEmpty();
        assertThat(facts.changes()).extracting(Change::reason).as(topic).containsOnlyNulls();
        assertThat(facts.toString()).doesNotContain(topic);
        assertThat(ask("admin", GroupFacts.CALL, new GroupFacts.Query(group)).history())
            .isNotEmpty();
      }
    }
  }

  @Test
  void health_names_a_subject_only_with_describe_on_its_topic() throws Exception {
    String schema =
        """
        syntax = 'proto3'; message M { repeated TEntry t = 1; \
        message TEntry { option map_entry = true; string key = 1; string value = 2; } \
        message Severance {} message Bonus {} }\
        """;
    new ApiClient(node.registryUrl())
        .as("admin", "admin-secret")
        .send(
            "POST",
            "/subjects/payroll-value/versions?normalize=true",
            Map.of("schemaType", "PROTOBUF", "schema", schema));
    var cluster = new ResourcePattern(ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL);
    var describe =
        new AccessControlEntry("User:alice", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW);
    node.admin().createAcls(List.of(new AclBinding(cluster, describe))).all().get();
    String report = ReportConfigs.CALLS.getFirst();
    await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> sendJson("admin", report, "").toString().contains("Severance"));

    assertThat(sendJson("alice", report, "").toString())
        .contains("tidelog.health.node")
        .doesNotContain("payroll", "Severance");
    assertThat(node.as("alice", "alice-secret").get("/api/health/cluster").text())
        .doesNotContain("payroll", "Severance");
  }
}
