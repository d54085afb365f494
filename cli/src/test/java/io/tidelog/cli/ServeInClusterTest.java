package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ServeInClusterTest {
  @TempDir Path directory;

  private static int statusOf(String url) throws IOException {
    while (true) {
      HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection();
      try {
        return connection.getResponseCode();
      } catch (ConnectException notListeningYet) {
        if (Thread.interrupted()) {
          throw notListeningYet;
        }
      } finally {
        connection.disconnect();
      }
    }
  }

  @Test
  void a_dedicated_controller_serves_the_metrics_of_the_quorum() throws Exception {
    String address = "127.0.0.1:" + Ports.free();
    Path config =
        Files.writeString(
            directory.resolve("server.properties"),
            """
            process.roles=controller
            node.id=4
            cluster.id=MkU3OEVBNTcwNTJENDM2Qk
            listeners=CONTROLLER://127.0.0.1:%1$d
            controller.listener.names=CONTROLLER
            controller.quorum.voters=4@127.0.0.1:%1$d
            """
                .formatted(Ports.free()));
    String data = directory.resolve("data").toString();
    try (RunningCommand serve =
        RunningCommand.start("serve", config.toString(), "--dir", data, "--metrics", address)) {
      assertThat(serve.nextLine()).isNotNull();
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> statusOf("http://" + address + "/readyz") == 200);
      try (InputStream body = URI.create("http://" + address + "/metrics").toURL().openStream()) {
        assertThat(new String(body.readAllBytes(), StandardCharsets.UTF_8))
            .contains(
                "\nkafka_controller_kafkacontroller_activecontrollercount 1\n",
                "\nkafka_controller_controllerstats_uncleanleaderelections_total 0\n",
                "\nkafka_server_raftmetrics_current_leader 4\n",
                "\njvm_threads_current ")
            .doesNotContain("kafka_server_replicamanager_leadercount");
      }
    }
  }

  @Test
  void a_node_without_its_quorum_is_alive_but_not_ready_and_can_be_stopped() throws Exception {
    String health = "127.0.0.1:" + Ports.free();
    Path config =
        Files.writeString(
            directory.resolve("server.properties"),
            """
            process.roles=broker
            node.id=4
            cluster.id=MkU3OEVBNTcwNTJENDM2Qk
            listeners=PLAINTEXT://127.0.0.1:%d
            controller.listener.names=CONTROLLER
            controller.quorum.bootstrap.servers=127.0.0.1:%d
            """
                .formatted(Ports.free(), Ports.free()));
    Path data = directory.resolve("data");
    try (RunningCommand serve =
        RunningCommand.start(
            "serve",
            "--config",
            config.toString(),
            "--data",
            data.toString(),
            "--metrics",
            health)) {
      assertThat(statusOf("http://" + health + "/readyz")).isEqualTo(503);
      assertThat(statusOf("http://" + health + "/healthz")).isEqualTo(200);
      assertThat(statusOf("http://" + health + "/metrics")).isEqualTo(503);

      serve.stop();

      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
      assertThat(serve.nextLine()).isNull();
      assertThat(data).doesNotExist();
    }
  }
}
