package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class CordonedDirectoriesTest {
  @TempDir Path root;

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_cordoned_directory_gets_no_partition(boolean isCluster) throws Exception {
    String first = root.resolve("first").toString();
    String second = root.resolve("second").toString();
    try (TestCluster cluster = new TestCluster(root, 1, Map.of())) {
      Map<String, String> settings =
          new HashMap<>(
              isCluster
                  ? cluster.settingsOf(1)
                  : Map.of("listeners", "PLAINTEXT://" + cluster.address(1)));
      settings.put("log.dirs", first + "," + second);
      settings.put("cordoned.log.dirs", second);
      cluster.start(1, settings);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", cluster.address(1)))) {
        admin.createTopics(List.of(new NewTopic("t", 3, (short) 1))).all().get();
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofMinutes(1))
            .untilAsserted(() -> {
              var directories = admin.describeLogDirs(List.of(1)).allDescriptions().get().get(1);
              assertThat(directories.get(first).replicaInfos()).hasSize(3);
              assertThat(directories.get(first).isCordoned()).isFalse();
              assertThat(directories.get(second).isCordoned()).isTrue();
            });
        assertThatThrownBy(
                admin
                        .alterReplicaLogDirs(Map.of(new TopicPartitionReplica("t", 0, 1), second))
                        .all()
                    ::get)
            .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
        assertThatThrownBy(() -> cordon(admin, "1", "elsewhere"))
            .hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> cordon(admin, "", "*"))
            .hasCauseInstanceOf(InvalidRequestException.class);

        cordon(admin, "1", "*");

        CreateTopicsOptions trial = new CreateTopicsOptions().validateOnly(true);
        Awaitility.await()
            .pollDelay(Duration.ZERO)
            .atMost(Duration.ofMinutes(1))
            .untilAsserted(() ->
                assertThatThrownBy(
                        admin.createTopics(List.of(new NewTopic("u", 1, (short) 1)), trial).all()
                            ::get)
                    .hasCauseInstanceOf(InvalidReplicationFactorException.class));
        assertThatThrownBy(
                admin
                        .createPartitions(
                            Map.of("t", NewPartitions.increaseTo(4, List.of(List.of(1)))))
                        .all()
                    ::get)
            .hasCauseInstanceOf(InvalidReplicaAssignmentException.class);
      }
    }
  }

  private static void cordon(Admin admin, String broker, String value) throws Exception {
    AlterConfigOp set =
        new AlterConfigOp(new ConfigEntry("cordoned.log.dirs", value), AlterConfigOp.OpType.SET);
    admin
        .incrementalAlterConfigs(
            Map.of(new ConfigResource(ConfigResource.Type.BROKER, broker), List.of(set)))
        .all()
        .get();
  }
}
