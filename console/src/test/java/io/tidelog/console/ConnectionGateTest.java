package io.tidelog.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.console.testing.RawHttp;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.CapturedLog;
import io.tidelog.testkit.Loopback;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** HTTP connections pass the gate of the node's Kafka listeners. */
class ConnectionGateTest {
  @Test
  void silent_connections_make_room_for_a_health_check_and_a_denied_address_is_closed(
      @TempDir Path data) throws IOException {
    assumeTrue(Loopback.hasAllAddresses(), Loopback.MISSING);
    Map<String, String> settings =
        Map.of(
            ConsoleSettings.METRICS_ADDRESS,
            "127.0.0.1:0",
            "tidelog.max.login.memory.bytes",
            "1048576",
            "max.connections.per.ip.overrides",
            "127.0.0.3:0");
    List<Socket> sockets = new ArrayList<>();
    try (TestConsole console = TestConsole.start(data, settings);
        CapturedLog log = CapturedLog.start()) {
      for (String url : List.of(console.url(""), console.console().metricsUrl().orElseThrow())) {
        int port = URI.create(url).getPort();
        for (int i = 0; i < 400; i++) {
          sockets.add(connect("127.0.0.2", port));
        }
        assertThat(RawHttp.request(port, "GET /healthz", "Host: localhost"))
            .startsWith("HTTP/1.1 200");
        try (Socket denied = connect("127.0.0.3", port)) {
          assertThat(denied.getInputStream().read()).isEqualTo(-1);
        }
      }
      assertThat(log.linesWith("exceed tidelog.max.login.memory.bytes"))
          .isNotEmpty()
          .allMatch(line -> line.contains("127.0.0.2"));
    } finally {
      for (Socket socket : sockets) {
        socket.close();
      }
    }
  }

  private static Socket connect(String from, int port) throws IOException {
    Socket socket =
        new Socket(InetAddress.getLoopbackAddress(), port, InetAddress.getByName(from), 0);
    socket.setSoTimeout(20_000); // Below the time after which an idle connection is closed.
    return socket;
  }
}
