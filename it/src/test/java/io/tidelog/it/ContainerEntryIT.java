package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterResult;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The image's entry script, in a directory that is laid out like the image. No container runs. */
class ContainerEntryIT {
  private Path root;
  private Path entry;
  private Shell shell;

  @BeforeEach
  void layOut(@TempDir Path temporary) throws IOException {
    root = temporary.toRealPath();
    PackageTree.create(root.resolve("opt/tidelog"));
    entry =
        PackageTree.copy(
            PackageTree.PROJECT.resolve("dist/container/run"),
            root.resolve("etc/kafka/docker/run"));
    Files.createDirectories(root.resolve("var/lib/kafka/data"));
    shell =
        new Shell(root)
            .set("JAVA_HOME", System.getProperty("java.home"))
            .set("KAFKA_JVM_PERFORMANCE_OPTS", String.join(" ", ChildJvm.QUICK_STARTUP));
  }

  @AfterEach
  void killProcesses() {
    shell.close();
  }

  /** The variables of Testcontainers' class for apache/kafka, with free ports on loopback. */
  @Test
  void it_serves_on_the_variables_of_testcontainers_and_stops_on_sigterm() throws Exception {
    int port = Ports.free();
    String client = "PLAINTEXT://127.0.0.1:" + port;
    String broker = "BROKER://127.0.0.1:" + Ports.free();
    String controller = "127.0.0.1:" + Ports.free();
    shell
        .set("CLUSTER_ID", "4L6g3nShT-eMCtK--X86sw")
        .set("KAFKA_LISTENERS", client + "," + broker + ",CONTROLLER://" + controller)
        .set("KAFKA_ADVERTISED_LISTENERS", client + "," + broker)
        .set(
            "KAFKA_LISTENER_SECURITY_PROTOCOL_MAP",
            "BROKER:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT")
        .set("KAFKA_INTER_BROKER_LISTENER_NAME", "BROKER")
        .set("KAFKA_PROCESS_ROLES", "broker,controller")
        .set("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER")
        .set("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@" + controller)
        .set("KAFKA_NODE_ID", 1)
        .set("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", 1)
        .set("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", 1)
        .set("KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", 1)
        .set("KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", 1)
        .set("KAFKA_LOG_FLUSH_INTERVAL_MESSAGES", Long.MAX_VALUE)
        .set("KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", 0);

    Shell.Run run = shell.start(entry);

    assertThat(run.line()).startsWith("Tidelog is ready at 127.0.0.1:" + port);
    assertThat(run.line()).matches(".*Transitioning from RECOVERY to RUNNING.*");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + port))) {
      DescribeClusterResult cluster = admin.describeCluster();
      assertThat(cluster.clusterId().get()).isEqualTo("4L6g3nShT-eMCtK--X86sw");
      assertThat(cluster.nodes().get()).extracting(Node::port).containsExactly(port);
    }
    assertThat(run.stop()).isZero();
    assertThat(root.resolve("var/lib/kafka/data/.kafka_cleanshutdown")).exists();
  }

  @Test
  void a_node_of_a_cluster_without_cluster_id_takes_that_of_kafkas_image() throws Exception {
    String controller = "127.0.0.1:" + Ports.free();
    shell
        .set("KAFKA_NODE_ID", 1)
        .set("KAFKA_PROCESS_ROLES", "controller")
        .set("KAFKA_LISTENERS", "CONTROLLER://" + controller)
        .set("KAFKA_CONTROLLER_LISTENER_NAMES", "CONTROLLER")
        .set("KAFKA_CONTROLLER_QUORUM_VOTERS", "1@" + controller);

    Shell.Run run = shell.start(entry);

    assertThat(run.line()).contains(" is ready");
    assertThat(run.stop()).isZero();
    assertThat(root.resolve("var/lib/kafka/data/meta.properties"))
        .content()
        .contains("cluster.id=5L6g3nShT-eMCtK--X86sw");
  }

  @Test
  void a_wrong_mounted_file_ends_it_without_the_line_that_tools_wait_for() throws Exception {
    mount("listeners=PLAINTEXT://127.0.0.1:0\nnum.partitions=many\n");

    Shell.Run run = shell.start(entry);

    assertThat(run.process().getInputStream().readAllBytes()).isEmpty();
    assertThat(run.process().waitFor()).isEqualTo(2);
    assertThat(run.errors()).contains("num.partitions");
  }

  @Test
  void the_default_listener_applies_only_without_a_mounted_file() throws Exception {
    shell.set("JAVA_HOME", PackageTree.fakeJava(root.resolve("java")));
    assertThat(wholeOutput())
        .endsWith("serve", "--env", "listeners=PLAINTEXT://:9092 PLAINTEXT://localhost:9092");

    Path file = mount("");
    assertThat(wholeOutput()).endsWith("serve", "--env", file.toString(), "listeners= ");
  }

  @Test
  void kafkas_jvm_options_and_plugins_reach_the_jvm() throws Exception {
    Path plugin = Files.createDirectories(root.resolve("opt/kafka/libs")).resolve("plugin.jar");
    Files.createFile(plugin);
    shell
        .set("JAVA_HOME", PackageTree.fakeJava(root.resolve("java")))
        .set("KAFKA_HEAP_OPTS", "-Xms1G -Xmx1G")
        .set("KAFKA_OPTS", "-Djava.security.auth.login.config=/etc/kafka/jaas.conf");

    assertThat(wholeOutput())
        .contains("-Xms1G", "-Xmx1G", "-Djava.security.auth.login.config=/etc/kafka/jaas.conf")
        .contains(root + "/opt/tidelog/app/tidelog.jar:" + plugin)
        .noneMatch(option -> option.matches("-Xmx\\d+m|-XX:InitialHeapSize.*"));
  }

  /** Java stops reading when the process ends, but the script's relay may still be writing. */
  private List<String> wholeOutput() throws Exception {
    return shell.start("bash", "-o", "pipefail", "-c", "\"$0\" | cat", entry).output();
  }

  private Path mount(String settings) throws IOException {
    Path config = Files.createDirectories(root.resolve("mnt/shared/config"));
    return Files.writeString(config.resolve("server.properties"), settings);
  }
}
