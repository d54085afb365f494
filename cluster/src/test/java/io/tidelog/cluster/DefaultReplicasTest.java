package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DefaultReplicasTest {
  @TempDir Path root;

  private static int replicasOfNew(TestCluster cluster, String topic) throws Exception {
    NewTopic wanted = new NewTopic(topic, Optional.empty(), Optional.empty());
    return cluster.admin().createTopics(List.of(wanted)).replicationFactor(topic).get();
  }

  @Test
  void a_new_topic_gets_a_replica_on_each_broker_up_to_three() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      for (int id = 1; id <= 4; id++) {
        cluster.start(id);
        assertThat(replicasOfNew(cluster, "of-" + id)).isEqualTo(Math.min(3, id));
      }
    }
  }

  @Test
  void a_voter_that_starts_late_costs_no_topic_a_replica() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 3, Map.of())) {
      cluster.start(1, 2);
      assertThatThrownBy(() -> replicasOfNew(cluster, "early"))
          .hasCauseInstanceOf(InvalidReplicationFactorException.class);
      cluster.start(3);
      assertThat(replicasOfNew(cluster, "early")).isEqualTo(3);
    }
  }

  @Test
  void a_voter_that_is_no_broker_blocks_no_topic() throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 2, Map.of("offsets.topic.replication.factor", "1"))) {
      Map<String, String> dedicated = cluster.settingsOf(2);
      dedicated.put("process.roles", "controller");
      dedicated.put("listeners", "CONTROLLER://" + cluster.controllerAddress(2));
      cluster.start(2, dedicated);
      cluster.start(1);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(1)))) {
        NewTopic wanted = new NewTopic("t", Optional.empty(), Optional.empty());
        assertThat(admin.createTopics(List.of(wanted)).replicationFactor("t").get()).isOne();
      }
    }
  }

  @Test
  void a_cordoned_broker_blocks_no_topic() throws Exception {
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      cluster.start(1, 2);
      Map<String, String> cordoned = cluster.settingsOf(3);
      cordoned.put("cordoned.log.dirs", "*");
      cluster.start(3, cordoned);
      assertThat(replicasOfNew(cluster, "t")).isEqualTo(2);
    }
  }

  @Test
  void a_factor_that_is_set_applies() throws Exception {
    try (TestCluster cluster =
        new TestCluster(root, 1, Map.of("default.replication.factor", "1"))) {
      cluster.start(1, 2);
      assertThat(replicasOfNew(cluster, "t")).isOne();
    }
  }
}
