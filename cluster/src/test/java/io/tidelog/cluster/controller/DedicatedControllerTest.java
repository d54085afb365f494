package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cluster.TestCluster;
import io.tidelog.security.acl.ControllerRules;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.EnvelopeRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.message.ListConfigResourcesResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.requests.EnvelopeResponse;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 1 is only a controller, with an authorizer, and node 2 is only a broker. Nodes use a plain
 * listener as a super user. Users log in on a second controller listener.
 */
class DedicatedControllerTest {
  private static final Errors DENIED = Errors.CLUSTER_AUTHORIZATION_FAILED;
  static final List<ApiKeys> BETWEEN_NODES =
      List.of(
          ApiKeys.FETCH,
          ApiKeys.FETCH_SNAPSHOT,
          ApiKeys.VOTE,
          ApiKeys.BEGIN_QUORUM_EPOCH,
          ApiKeys.END_QUORUM_EPOCH,
          ApiKeys.UPDATE_RAFT_VOTER,
          ApiKeys.BROKER_REGISTRATION,
          ApiKeys.BROKER_HEARTBEAT,
          ApiKeys.CONTROLLER_REGISTRATION,
          ApiKeys.ALTER_PARTITION,
          ApiKeys.ALLOCATE_PRODUCER_IDS,
          ApiKeys.ASSIGN_REPLICAS_TO_DIRS,
          ApiKeys.ENVELOPE);

  @TempDir static Path root;
  private static TestCluster cluster;
  private static String forUsers;
  private static Admin superUser;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        new TestCluster(
            root,
            1,
            Map.of(
                "broker.session.timeout.ms", Quorums.NEVER_MS, "tidelog.allow.insecure", "true"));
    Map<String, String> settings = Quorums.dedicated(cluster, 1);
    forUsers = "127.0.0.1:" + Ports.free();
    settings.put("listeners", settings.get("listeners") + ",USERS://" + forUsers);
    settings.put("controller.listener.names", "CONTROLLER,USERS");
    settings.put("listener.security.protocol.map", "CONTROLLER:PLAINTEXT,USERS:SASL_PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put(
        "listener.name.users.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required"
            + " user_nobody=\"secret\" user_operator=\"secret\" user_node=\"secret\";");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:ANONYMOUS");
    settings.put("delegation.token.secret.key", "key");
    cluster.start(1, settings);
    cluster.start(2);
    superUser = Quorums.toControllers(cluster.controllerAddress(1));
  }

  @AfterAll
  static void stop() throws Exception {
    superUser.close(Duration.ZERO);
    cluster.close();
  }

  private static RawClient loggedIn(String user) throws IOException {
    RawClient wire = RawClient.connect(forUsers);
    wire.logIn(user, "secret");
    return wire;
  }

  private static AclBinding grant(
      String user, AclOperation operation, ResourceType type, String name) throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    superUser.createAcls(List.of(acl)).all().get();
    return acl;
  }

  private static EnvelopeResponse forward(String user, ByteBuffer request) throws IOException {
    byte[] principal =
        new DefaultKafkaPrincipalBuilder(null, null).serialize(new KafkaPrincipal("User", user));
    try (RawClient broker = RawClient.connect(cluster.controllerAddress(1))) {
      return (EnvelopeResponse)
          broker.call(
              new EnvelopeRequestData()
                  .setRequestData(request)
                  .setRequestPrincipal(principal)
                  .setClientHostAddress(new byte[] {127, 0, 0, 1}));
    }
  }

  private static AbstractResponse forwarded(String user, ApiMessage request) throws IOException {
    EnvelopeResponse envelope = forward(user, RawClient.serialize(request));
    assertThat(envelope.error()).isEqualTo(Errors.NONE);
    return AbstractResponse.parseResponse(
        envelope.responseData(), RawClient.header(request, RawClient.latestVersion(request)));
  }

  @Test
  void the_listener_serves_the_apis_of_a_kafka_controller_and_no_others() throws Exception {
    try (RawClient wire = RawClient.connect(cluster.controllerAddress(1))) {
      ApiVersionsResponse response =
          (ApiVersionsResponse)
              wire.call(
                  new ApiVersionsRequestData()
                      .setClientSoftwareName("test")
                      .setClientSoftwareVersion("1"));

      Set<ApiKeys> served = EnumSet.copyOf(ApiKeys.apisForListener(ListenerType.CONTROLLER));

      assertThat(response.data().apiKeys().stream().map(ApiVersion::apiKey).map(ApiKeys::forId))
          .containsExactlyInAnyOrderElementsOf(served);
    }
    assertThatThrownBy(() -> ControllerRules.of(ApiKeys.PRODUCE))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void the_apis_between_nodes_need_cluster_action() throws Exception {
    AclBinding acl =
        grant("node", AclOperation.CLUSTER_ACTION, ResourceType.CLUSTER, "kafka-cluster");
    try (RawClient nobody = loggedIn("nobody");
        RawClient node = loggedIn("node")) {
      for (ApiKeys api : BETWEEN_NODES) {
        ApiMessage empty = api.messageType.newRequest();
        assertThat(nobody.call(empty).errorCounts()).as(api.name).containsOnlyKeys(DENIED);
        if (api != ApiKeys.CONTROLLER_REGISTRATION) { // It would register node 0.
          assertThat(node.call(empty).errorCounts()).as(api.name).doesNotContainKey(DENIED);
        }
      }

      superUser.deleteAcls(List.of(acl.toFilter())).all().get();
      assertThat(node.call(new VoteRequestData()).errorCounts()).containsOnlyKeys(DENIED);
    }
  }

  @Test
  void admin_apis_are_denied_without_a_permission() throws Exception {
    try (RawClient nobody = loggedIn("nobody")) {
      for (ApiKeys api :
          List.of(
              ApiKeys.DESCRIBE_CLUSTER,
              ApiKeys.DESCRIBE_QUORUM,
              ApiKeys.ADD_RAFT_VOTER,
              ApiKeys.REMOVE_RAFT_VOTER,
              ApiKeys.UNREGISTER_BROKER,
              ApiKeys.UNREGISTER_CONTROLLER,
              ApiKeys.UPDATE_FEATURES,
              ApiKeys.ELECT_LEADERS,
              ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
              ApiKeys.LIST_PARTITION_REASSIGNMENTS)) {
        assertThat(nobody.call(api.messageType.newRequest()).errorCounts())
            .as(api.name)
            .containsOnlyKeys(DENIED);
      }
    }
  }

  @Test
  void a_forwarded_request_is_authorized_as_its_client() throws Exception {
    CreateTopicsRequestData request = new CreateTopicsRequestData();
    request
        .topics()
        .add(
            new CreateTopicsRequestData.CreatableTopic()
                .setName("orders")
                .setNumPartitions(1)
                .setReplicationFactor((short) 1));

    assertThat(forwarded("alice", request).errorCounts())
        .containsOnlyKeys(Errors.TOPIC_AUTHORIZATION_FAILED);
    grant("alice", AclOperation.CREATE, ResourceType.TOPIC, "orders");
    assertThat(forwarded("alice", request).errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  @Test
  void an_envelope_holds_only_a_valid_admin_request() throws Exception {
    assertThat(forward("ANONYMOUS", RawClient.serialize(new VoteRequestData())).error())
        .isEqualTo(Errors.INVALID_REQUEST);
    assertThat(forward("ANONYMOUS", ByteBuffer.wrap(new byte[3])).error())
        .isEqualTo(Errors.UNSUPPORTED_VERSION);
  }

  @Test
  void a_delegation_token_is_found_by_its_hmac_and_only_its_owner_expires_it() throws Exception {
    CreateDelegationTokenResponse created =
        (CreateDelegationTokenResponse) forwarded("alice", new CreateDelegationTokenRequestData());
    ExpireDelegationTokenRequestData expire =
        new ExpireDelegationTokenRequestData()
            .setHmac(created.data().hmac())
            .setExpiryTimePeriodMs(60_000);

    assertThat(forwarded("bob", expire).errorCounts())
        .containsOnlyKeys(Errors.DELEGATION_TOKEN_OWNER_MISMATCH);
    assertThat(forwarded("alice", expire).errorCounts()).containsOnlyKeys(Errors.NONE);
    try (RawClient anonymous = RawClient.connect(cluster.controllerAddress(1))) {
      assertThat(anonymous.call(new CreateDelegationTokenRequestData()).errorCounts())
          .containsOnlyKeys(Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    }
  }

  @Test
  void a_broker_registers_again_after_a_shutdown_or_a_crash_without_a_session_timeout()
      throws Exception {
    cluster.stop(2);
    cluster.start(2);
    cluster.stopAbruptly(2);
    cluster.start(2);

    assertThat(cluster.broker(1).isBroker()).isFalse();
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(2)))) {
      await("the broker serves", () -> admin.describeCluster().nodes().get().size() == 1);
    }
  }

  @Test
  void the_controller_raises_the_leader_epochs_when_a_broker_asks() throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(2)))) {
      admin.createTopics(List.of(new NewTopic("raised", Map.of(0, List.of(2))))).all().get();
    }
    var node = cluster.broker(2).internals().node();
    await("the broker has the topic", () -> node.cache().find("raised").isPresent());

    node.control().raiseLeaderEpochs(1_000).get();

    await(
        "the epoch is raised",
        () ->
            node.cache().image().topics().getTopic("raised").partitions().get(0).leaderEpoch
                >= 1_000);
  }

  @Test
  void altering_log_levels_on_a_controller_needs_cluster_action() throws Exception {
    var request = AdminTable.step(0, ConfigResource.Type.BROKER_LOGGER.id(), "1", "root", "INFO");
    // This JVM has its own logging, so a permitted request fails later.
    var expected =
        Map.of(
            AclOperation.ALTER_CONFIGS, DENIED, AclOperation.CLUSTER_ACTION, Errors.INVALID_CONFIG);
    try (RawClient wire = loggedIn("operator")) {
      for (AclOperation operation :
          List.of(AclOperation.ALTER_CONFIGS, AclOperation.CLUSTER_ACTION)) {
        AclBinding acl = grant("operator", operation, ResourceType.CLUSTER, "kafka-cluster");
        assertThat(wire.errorOf(request, 1)).isEqualTo(expected.get(operation));
        superUser.deleteAcls(List.of(acl.toFilter())).all().get();
      }
    }
  }

  @Test
  void a_broker_lists_the_config_resources_of_all_brokers() throws Exception {
    cluster.start(3);
    var request =
        new ListConfigResourcesRequestData()
            .setResourceTypes(
                List.of(ConfigResource.Type.BROKER.id(), ConfigResource.Type.BROKER_LOGGER.id()));
    try (RawClient wire = RawClient.connect(cluster.address(3))) {
      assertThat(((ListConfigResourcesResponseData) wire.call(request).data()).configResources())
          .extracting(resource -> resource.resourceName())
          .containsExactly("2", "3", "2", "3");
    } finally {
      cluster.stop(3);
    }
  }
}
