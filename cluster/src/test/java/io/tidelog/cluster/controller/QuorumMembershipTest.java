package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.TestCluster;
import io.tidelog.config.ConfigLookup;
import io.tidelog.net.Server;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.DescribeQuorumResponse;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Quorums of dedicated controllers. */
class QuorumMembershipTest {
  private static final String RETENTION = "log.retention.ms";

  @TempDir Path root;

  private static Map<String, String> dynamic(TestCluster cluster, int id) {
    Map<String, String> settings = Quorums.dedicated(cluster, id);
    settings.remove("controller.quorum.voters");
    settings.put(
        "controller.quorum.bootstrap.servers",
        cluster.controllerAddress(1) + "," + cluster.controllerAddress(2));
    settings.put("controller.quorum.auto.join.enable", "true");
    settings.put("controller.quorum.fetch.timeout.ms", "1000"); // Also the pause before a join.
    settings.put("metadata.log.max.record.bytes.between.snapshots", "500");
    return settings;
  }

  /** The quorum as the leader among these nodes sees it; null if none of them leads. */
  private static PartitionData quorum(TestCluster cluster, List<Integer> ids) throws IOException {
    for (int id : ids) {
      try (RawClient wire = RawClient.connect(cluster.controllerAddress(id))) {
        DescribeQuorumResponse response =
            (DescribeQuorumResponse)
                wire.call(
                    DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION));
        PartitionData partition = response.data().topics().get(0).partitions().get(0);
        if (partition.errorCode() == Errors.NONE.code()) {
          return partition;
        }
      }
    }
    return null;
  }

  private static void awaitVoters(TestCluster cluster, int count) throws Exception {
    await(
        count + " voters",
        () -> {
          PartitionData quorum = quorum(cluster, cluster.ids());
          return quorum != null && quorum.currentVoters().size() == count;
        });
  }

  private static List<String> metadataFiles(TestCluster cluster, int id) throws IOException {
    try (Stream<Path> files = Files.list(cluster.directory(id).resolve("__cluster_metadata-0"))) {
      return files.map(file -> file.getFileName().toString()).toList();
    }
  }

  @Test
  void a_dynamic_quorum_starts_without_formatting_and_grows_by_snapshot() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, Map.of())) {
      cluster.start(2, dynamic(cluster, 2));
      // The client asks before there is a leader.
      try (Admin admin = Quorums.toControllers(cluster.controllerAddress(2))) {
        cluster.start(1, dynamic(cluster, 1));
        Quorums.set(admin, ConfigLookup.ALL_BROKERS, RETENTION, "987654").get();
      }
      awaitVoters(cluster, 2);
      await(
          "a snapshot",
          () -> metadataFiles(cluster, 1).stream().anyMatch(name -> name.matches("0+[1-9].*t")));

      cluster.start(3, dynamic(cluster, 3));
      awaitVoters(cluster, 3);
      assertThat(metadataFiles(cluster, 3)).doesNotContain("00000000000000000000.log");

      // The first server returns with an empty disk, and must not start a second quorum.
      cluster.stop(1);
      Utils.delete(cluster.directory(1).toFile());
      cluster.start(1, dynamic(cluster, 1));
      assertThat(metadataFiles(cluster, 1))
          .doesNotContain("00000000000000000000-0000000000.checkpoint");
      try (Admin admin = Quorums.toControllers(cluster.controllerAddress(3))) {
        assertThat(Quorums.get(admin, ConfigLookup.ALL_BROKERS, RETENTION)).isEqualTo("987654");
      }
    }
  }

  /** Leaves a config that only voters 1 and 2 have, and then loses the disk of voter 2. */
  private static void loseOneOfTwoCopies(TestCluster cluster) throws Exception {
    for (int id : List.of(3, 1)) {
      cluster.start(id, Quorums.dedicated(cluster, id));
    }
    await(
        "a majority of a new quorum has a leader", () -> cluster.broker(3).whyNotReady().isEmpty());
    cluster.start(2, Quorums.dedicated(cluster, 2));
    await("the last voter has caught up", () -> !metadataFiles(cluster, 2).contains("catching-up"));
    cluster.stop(3);
    try (Admin admin = Quorums.toControllers(cluster.controllerAddress(1))) {
      Quorums.set(admin, ConfigLookup.ALL_BROKERS, RETENTION, "987654").get();
    }
    cluster.stop(1);
    cluster.stop(2);
    Utils.delete(cluster.directory(2).toFile());
  }

  @Test
  void a_static_voter_that_lost_its_disk_elects_no_leader_that_lacks_committed_records()
      throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 3, Map.of("controller.quorum.fetch.timeout.ms", "1000"))) {
      loseOneOfTwoCopies(cluster);

      cluster.start(2, Quorums.dedicated(cluster, 2));
      cluster.start(3, Quorums.dedicated(cluster, 3));
      await(
          "voter 2 has rejected voter 3",
          () -> cluster.broker(2).whyNotReady().orElse("").contains("voters [1]"));
      assertThat(quorum(cluster, cluster.ids())).isNull();

      cluster.start(1, Quorums.dedicated(cluster, 1));
      await("voter 2 has caught up", () -> cluster.broker(2).whyNotReady().isEmpty());
      try (Admin admin = Quorums.toControllers(cluster.controllerAddress(2))) {
        assertThat(Quorums.get(admin, ConfigLookup.ALL_BROKERS, RETENTION)).isEqualTo("987654");
      }
    }
  }

  @Test
  @Tag("long")
  void a_copy_of_another_voters_log_ends_the_wait_for_a_voter_that_is_lost() throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 3, Map.of("controller.quorum.fetch.timeout.ms", "1000"))) {
      loseOneOfTwoCopies(cluster);
      cluster.start(2, Quorums.dedicated(cluster, 2));
      cluster.stop(2);

      Path log = cluster.directory(2).resolve("__cluster_metadata-0");
      Utils.delete(log.toFile());
      Files.createDirectory(log);
      for (String name : metadataFiles(cluster, 1)) {
        Files.copy(
            cluster.directory(1).resolve(log.getFileName()).resolve(name), log.resolve(name));
      }
      cluster.start(1, Quorums.dedicated(cluster, 1));
      cluster.start(2, Quorums.dedicated(cluster, 2));

      await("voter 2 has a leader", () -> cluster.broker(2).whyNotReady().isEmpty());
    }
  }

  @Test
  void the_only_voter_with_a_log_leads_the_voters_that_lost_theirs() throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 3, Map.of("controller.quorum.fetch.timeout.ms", "1000"))) {
      loseOneOfTwoCopies(cluster);
      Utils.delete(cluster.directory(3).toFile());

      for (int id : List.of(1, 2, 3)) {
        cluster.start(id, Quorums.dedicated(cluster, id));
      }

      await("voter 2 has caught up", () -> cluster.broker(2).whyNotReady().isEmpty());
      try (Admin admin = Quorums.toControllers(cluster.controllerAddress(2))) {
        assertThat(Quorums.get(admin, ConfigLookup.ALL_BROKERS, RETENTION)).isEqualTo("987654");
      }
    }
  }

  @Test
  void the_first_server_starts_no_quorum_while_another_server_is_silent() {
    TestCluster cluster = new TestCluster(root, 2, Map.of());
    AtomicBoolean isWaiting = new AtomicBoolean();
    BrokerHooks untilWaiting =
        new BrokerHooks() {
          @Override
          public void waiting(String reason) {
            isWaiting.compareAndSet(false, reason.contains("has not responded"));
          }

          @Override
          public boolean isCancelled() {
            return isWaiting.get();
          }
        };

    assertThatThrownBy(() -> Broker.start(BrokerSettings.of(dynamic(cluster, 1)), untilWaiting))
        .hasMessageContaining(cluster.controllerAddress(2) + " has not responded");
    assertThat(cluster.directory(1).resolve("__cluster_metadata-0")).doesNotExist();
  }

  @Test
  void voters_replace_a_leader_that_refuses_connections_before_the_fetch_timeout()
      throws Exception {
    TestCluster cluster =
        new TestCluster(root, 3, Map.of("controller.quorum.fetch.timeout.ms", Quorums.NEVER_MS));
    List<Integer> ids = List.of(1, 2, 3);
    Map<Integer, Server> listeners = new HashMap<>();
    try (Parts nodes = new Parts()) {
      for (int id : ids) {
        BrokerHooks hooks =
            new BrokerHooks() {
              @Override
              public void listening(Server server) {
                listeners.put(id, server);
              }
            };
        nodes.add(Broker.start(BrokerSettings.of(Quorums.dedicated(cluster, id)), hooks)::close);
      }
      await(
          "all voters have fetched records",
          () -> {
            PartitionData quorum = quorum(cluster, ids);
            return quorum != null
                && quorum.currentVoters().stream().allMatch(voter -> voter.logEndOffset() > 0);
          });
      int leader = quorum(cluster, ids).leaderId();

      listeners.get(leader).close();

      List<Integer> others = ids.stream().filter(id -> id != leader).toList();
      await("another leader", () -> quorum(cluster, others) != null);
    }
  }
}
