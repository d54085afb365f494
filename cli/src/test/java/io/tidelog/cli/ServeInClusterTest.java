package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.ConnectException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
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

      serve.stop();

      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
      assertThat(serve.nextLine()).isNull();
      assertThat(data).doesNotExist();
    }
  }
}
