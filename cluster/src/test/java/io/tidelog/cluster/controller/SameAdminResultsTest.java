package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.TestCluster;
import io.tidelog.config.ConfigLookup;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataImage;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Sends {@link AdminTable} to both listeners of a single node, to a broker of a cluster and to a
 * controller.
 */
class SameAdminResultsTest {
  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"admin\" password=\"secret\" user_admin=\"secret\" user_guest=\"secret\";";

  @TempDir Path root;
  private final Parts parts = new Parts();

  private record Target(String name, Broker node, Map<String, RawClient> wires) {}

  @AfterEach
  void stop() throws IOException {
    parts.close();
  }

  private static Map<String, String> secured() {
    Map<String, String> settings = new HashMap<>();
    settings.put(
        "listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("listener.name.plaintext.plain.sasl.jaas.config", LOGIN);
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:admin");
    settings.put("delegation.token.secret.key", "key");
    settings.put("tidelog.max.partitions", "100");
    settings.put("listener.name.controller.plain.sasl.jaas.config", LOGIN);
    settings.put("create.topic.policy.class.name", RecordingPolicy.class.getName());
    settings.put("alter.config.policy.class.name", RecordingPolicy.class.getName());
    return settings;
  }

  private Target singleNode(String name, boolean isDirect) throws IOException {
    Map<String, String> settings = secured();
    settings.put("node.id", "1");
    String controller = "127.0.0.1:" + Ports.free();
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0,CONTROLLER://" + controller);
    settings.put("log.dirs", root.resolve(name).toString());
    Broker node = Broker.start(BrokerSettings.of(settings));
    parts.add(node::close);
    return connect(name, node, isDirect ? controller : "127.0.0.1:" + node.port());
  }

  private Target cluster(String name, boolean isDirect) throws IOException {
    Map<String, String> settings = secured();

    settings.put("inter.broker.listener.name", "PLAINTEXT");
    settings.put("sasl.mechanism.inter.broker.protocol", "PLAIN");
    settings.put("sasl.mechanism.controller.protocol", "PLAIN");
    TestCluster cluster = TestCluster.start(root.resolve(name), 1, settings);
    parts.add(cluster::close);
    return connect(
        name, cluster.broker(1), isDirect ? cluster.controllerAddress(1) : cluster.address(1));
  }

  private Target connect(String name, Broker node, String address) throws IOException {
    Map<String, RawClient> wires = new HashMap<>();
    for (String user : List.of("admin", "guest")) {
      wires.put(user, parts.add(RawClient.connect(address)));
      wires.get(user).logIn(user, "secret");
    }
    return new Target(name, node, wires);
  }

  @TestFactory
  Stream<DynamicTest> every_request_has_the_same_errors_and_effects() throws IOException {
    List<Target> targets =
        List.of(
            singleNode("single", false),
            singleNode("single-controller", true),
            cluster("broker", false),
            cluster("controller", true));
    return Stream.concat(
        AdminTable.rows().stream()
            .map(row ->
                dynamicTest(
                    "%s v%d: %s"
                        .formatted(
                            ApiKeys.forId(row.request().apiKey()).name, row.version(), row.claim()),
                    () -> check(row, targets))),
        Stream.of(
            dynamicTest("the metadata is the same", () -> compareMetadata(targets)),
            dynamicTest("the policies get the same calls", () -> comparePolicyCalls(targets))));
  }

  private static void check(AdminTable.Row row, List<Target> targets) throws IOException {
    Map<String, List<Errors>> results = new HashMap<>();
    for (Target target : targets) {
      List<Errors> errors = new ArrayList<>();
      target
          .wires()
          .get(row.user())
          .call(row.request(), row.version())
          .errorCounts()
          .forEach((error, count) ->
              errors.addAll(Collections.nCopies(error == Errors.NONE ? 0 : count, error)));
      results.put(target.name(), errors);
    }
    assertThat(results)
        .allSatisfy((target, errors) ->
            assertThat(errors).as(target).containsExactlyInAnyOrderElementsOf(row.errors()));
  }

  private void comparePolicyCalls(List<Target> targets) throws IOException {
    parts.close();
    List<List<String>> calls =
        targets.stream()
            .map(target -> target.node().internals().node().cache().settings().text("log.dirs"))
            .map(RecordingPolicy.CALLS::remove)
            .toList();
    assertThat(calls.get(0)).endsWith("close", "close");
    assertThat(calls)
        .allSatisfy(ofNode -> assertThat(ofNode).containsExactlyInAnyOrderElementsOf(calls.get(0)));
  }

  @ParameterizedTest
  @CsvSource({
    "create.topic.policy.class.name, com.example.Missing, not on the class path",
    "alter.config.policy.class.name, java.lang.String, AlterConfigPolicy"
  })
  void an_unusable_policy_stops_startup_with_its_name_before_any_file_is_written(
      String setting, String className, String problem) throws IOException {
    BrokerSettings inCluster = BrokerSettings.of(new TestCluster(root, 1, Map.of()).settingsOf(1));
    for (BrokerSettings settings : List.of(BrokerSettings.embedded(root), inCluster)) {
      assertThatThrownBy(() -> Broker.start(settings.with(setting, className)).close())
          .isInstanceOf(BrokerStartException.class)
          .hasMessageContainingAll(setting, className, problem);
    }
    assertThat(root).isEmptyDirectory();
  }

  private static void compareMetadata(List<Target> targets) {
    Set<String> expected = metadataOf(targets.get(0));
    assertThat(expected).contains("topic CreatePartitions0 2", "topic __consumer_offsets 1");
    for (Target target : targets) {
      // A controller does not wait for its broker.
      Awaitility.await()
          .pollDelay(Duration.ZERO)
          .untilAsserted(
              () -> assertThat(metadataOf(target)).as(target.name()).hasSameElementsAs(expected));
    }
  }

  private static Set<String> metadataOf(Target target) {
    MetadataImage image = target.node().internals().node().cache().image();
    Set<String> facts = new TreeSet<>();
    image
        .topics()
        .topicsByName()
        .forEach((name, topic) -> facts.add("topic " + name + " " + topic.partitions().size()));
    image
        .configs()
        .resourceData()
        .forEach((resource, configs) ->
            configs
                .data()
                .forEach((name, value) -> facts.add(resource + " " + name + "=" + value)));
    facts.remove(
        ConfigLookup.ALL_BROKERS + " min.insync.replicas=1"); // Every new cluster stores it.
    image
        .clientQuotas()
        .entities()
        .forEach((entity, quotas) -> facts.add(entity + " " + quotas.quotas()));
    image
        .scram()
        .mechanisms()
        .forEach((mechanism, users) ->
            users.keySet().forEach(user -> facts.add(mechanism + " " + user)));
    image.acls().acls().values().forEach(acl -> facts.add(acl.toString()));
    facts.add(
        "tokens "
            + image.delegationTokens().tokens().values().stream()
                .map(token -> token.tokenInformation().ownerAsString())
                .sorted()
                .toList());
    return facts;
  }
}
