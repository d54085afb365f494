package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's broker, tools and controller work with Tidelog's controllers. */
@Tag("long")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
@Tag("cluster")
class KafkaWithControllersIT {
  private static final String NEVER_MS = "600000";
  private static final String RETENTION = "log.retention.ms";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  private static Map<String, String> dedicated(ProcessCluster cluster, int id) {
    Map<String, String> settings = cluster.settingsOf(id);
    settings.put("process.roles", "controller");
    settings.put("listeners", "CONTROLLER://" + cluster.controllerAddress(id));
    return settings;
  }

  private static Admin toController(ProcessCluster cluster, int id) {
    return Admin.create(Map.of("bootstrap.controllers", cluster.controllerAddress(id)));
  }

  private static String tool(String name, String arguments) throws Exception {
    List<String> words = new ArrayList<>(List.of("org.apache.kafka.tools." + name));
    words.addAll(List.of(arguments.split(" ", -1)));
    Process process =
        new ProcessBuilder(ChildJvm.command(words.toArray(String[]::new)))
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }

  @Test
  void a_kafka_broker_runs_under_a_tidelog_controller_and_is_fenced_only_when_it_dies()
      throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(root, 1, Map.of());
        Admin controller = toController(cluster, 1)) {
      Map<String, String> settings = dedicated(cluster, 1);
      settings.put("broker.session.timeout.ms", NEVER_MS);
      cluster.launch(Program.TIDELOG, 1, settings, List.of());
      cluster.start(Program.KAFKA, 2);

      String broker = "--bootstrap-server " + cluster.address(2);
      assertThat(tool("TopicCommand", broker + " --create --topic orders --config retention.ms=-1"))
          .contains("Created topic orders");
      assertThat(tool("MetadataQuorumCommand", broker + " describe --status"))
          .containsPattern("LeaderId:\\s+1")
          .containsPattern("CurrentObservers:.*\"id\": 2");
      assertThat(
              tool(
                  "FeatureCommand",
                  "--bootstrap-controller " + cluster.controllerAddress(1) + " describe"))
          .containsPattern("eligible.leader.replicas.version.*FinalizedVersionLevel: 1");
      try (KafkaProducer<String, String> producer =
          TestClients.producer(cluster.address(2), Map.of("transactional.id", "writer"))) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("orders", "first")).get();
        producer.commitTransaction();
      }
      try (Admin viaBroker = Admin.create(Map.of("bootstrap.servers", cluster.address(2)))) {
        setRetention(viaBroker, "111111");
        DescribeClusterOptions all = new DescribeClusterOptions().includeFencedBrokers(true);
        assertThat(viaBroker.describeCluster(all).nodes().get()).noneMatch(Node::isFenced);
      }
      assertThat(retentionOn(controller, 1)).isEqualTo("111111");
      assertThat(cluster.log(1)).doesNotContain("Fencing broker");

      cluster.kill(2);
      eventually().until(() -> cluster.log(1).contains("Fencing broker 2"));
    }
  }

  @Test
  void kafka_and_tidelog_follow_each_other_in_one_quorum() throws Exception {
    // Without empty records, both logs end alike, so that either node can win an election.
    try (ProcessCluster cluster =
            new ProcessCluster(root, 3, Map.of("metadata.max.idle.interval.ms", "0"));
        Admin admin = toController(cluster, 1)) {
      cluster.launch(Program.TIDELOG, 1, dedicated(cluster, 1), List.of());
      cluster.launch(Program.TIDELOG, 2, dedicated(cluster, 2), List.of());
      eventually().until(() -> admin.describeCluster().nodes().get().size() == 2);
      cluster.launch(Program.KAFKA, 3, dedicated(cluster, 3), List.of());
      eventually().until(() -> admin.describeCluster().nodes().get().size() == 3);
      setRetention(admin, "111111");
      eventually().until(() -> retentionOn(admin, 3).equals("111111"));

      cluster.kill(1);
      cluster.kill(2);
      Map<String, String> follower = dedicated(cluster, 1);
      follower.put("controller.quorum.election.timeout.ms", NEVER_MS);
      follower.put("controller.quorum.fetch.timeout.ms", NEVER_MS);
      cluster.launch(Program.TIDELOG, 1, follower, List.of());
      eventually().until(() -> leaderKnownTo(cluster, 3) == 3);
      try (Admin again = toController(cluster, 3)) {
        setRetention(again, "222222");
        eventually().until(() -> retentionOn(again, 1).equals("222222"));
      }
    }
  }

  /** A new client, because one that has seen no active controller does not ask again. */
  private static int leaderKnownTo(ProcessCluster cluster, int id) throws Exception {
    try (Admin admin = toController(cluster, id)) {
      return admin.describeCluster().controller().get().id();
    }
  }

  private static void setRetention(Admin admin, String value) throws Exception {
    AlterConfigOp set =
        new AlterConfigOp(new ConfigEntry(RETENTION, value), AlterConfigOp.OpType.SET);
    ConfigResource all = new ConfigResource(ConfigResource.Type.BROKER, "");
    admin.incrementalAlterConfigs(Map.of(all, List.of(set))).all().get();
  }

  /** The client sends this request to the node itself. */
  private static String retentionOn(Admin admin, int id) throws Exception {
    ConfigResource node = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(id));
    Config config = admin.describeConfigs(List.of(node)).all().get().get(node);
    return config.get(RETENTION).value();
  }
}
