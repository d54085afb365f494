package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartitionInfo;
import org.junit.jupiter.api.Test;

class ClusterTest {
  private static TopicPartitionInfo partitionOf(EmbeddedTidelog broker) throws Exception {
    try (Admin admin = Clients.admin(broker)) {
      return admin
          .describeTopics(List.of("orders"))
          .allTopicNames()
          .get()
          .get("orders")
          .partitions()
          .get(0);
    }
  }

  @Test
  void records_outlive_the_crash_of_their_leader_and_a_restart_of_all_brokers() throws Exception {
    try (EmbeddedTidelog cluster = EmbeddedTidelog.builder().nodes(3).topic("orders").start()) {
      Clients.write(cluster, "orders", "one");
      TopicPartitionInfo partition = partitionOf(cluster);
      assertThat(partition.isr()).hasSize(3);

      cluster.node(partition.leader().id()).crash();
      Clients.write(cluster, "orders", "two");
      assertThat(cluster.isRunning()).isFalse();
      assertThat(Clients.read(cluster, "orders")).containsExactly("one", "two");

      cluster.restart();
      cluster.stop();
      cluster.restart();
      assertThat(Clients.read(cluster, "orders")).containsExactly("one", "two");
      assertThatThrownBy(() -> cluster.advanceClock(Duration.ofDays(1)))
          .isInstanceOf(IllegalStateException.class);
    }
  }

  @Test
  void a_cluster_with_users_is_rejected() {
    assertThatThrownBy(() -> EmbeddedTidelog.builder().nodes(2).user("alice", "secret").start())
        .hasMessageContaining("no TLS, users or ACLs");
  }
}
