package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PluginInClusterTest {
  private static final List<String> ROLES = new CopyOnWriteArrayList<>();

  /** Finds its role as Strimzi's Keycloak authorizer does. */
  public static final class RoleAware extends StandardAuthorizer {
    @Override
    public void configure(Map<String, ?> settings) {
      boolean isOfController =
          StackWalker.getInstance()
              .walk(frames ->
                  frames.anyMatch(frame -> frame.getClassName().endsWith("ControllerServer")));
      ROLES.add(isOfController ? "controller" : "broker");
      super.configure(settings);
    }
  }

  @Test
  void a_plugin_tells_its_instances_apart_and_decides_on_replication_and_forwarding(
      @TempDir Path root) throws Exception {
    Map<String, String> settings =
        Map.of("authorizer.class.name", RoleAware.class.getName(), "super.users", "User:ANONYMOUS");
    try (TestCluster cluster = TestCluster.start(root, 2, settings)) {
      assertThat(ROLES).containsExactlyInAnyOrder("controller", "controller", "broker", "broker");
      cluster.admin().createTopics(List.of(new NewTopic("orders", 1, (short) 2))).all().get();
      try (var producer = Clients.producer(cluster.bootstrap(), Map.of())) {
        producer.send(new ProducerRecord<>("orders", "a")).get();
      }
      assertThat(Clients.values(cluster.bootstrap(), new TopicPartition("orders", 0)))
          .containsExactly("a");
    }
  }
}
