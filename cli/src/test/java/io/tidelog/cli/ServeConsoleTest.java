package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.URI;
import java.net.URLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@code tidelog serve --console} and {@code tidelog console}. */
@Timeout(60)
class ServeConsoleTest {
  @TempDir Path directory;

  private static String get(String url) throws IOException {
    return get(url, Map.of());
  }

  private static String get(String url, Map<String, String> headers) throws IOException {
    URLConnection connection = URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    headers.forEach(connection::setRequestProperty);
    try (InputStream in = connection.getInputStream()) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8);
    }
  }

  /** Logs in as the page does, and returns the header Set-Cookie. */
  private static String logIn(String url, String token) throws IOException {
    URLConnection connection =
        URI.create(url + "/api/session").toURL().openConnection(Proxy.NO_PROXY);
    connection.setRequestProperty("Content-Type", "application/json");
    connection.setDoOutput(true);
    try (var out = connection.getOutputStream()) {
      out.write(("{\"token\":\"" + token + "\"}").getBytes(StandardCharsets.UTF_8));
    }
    return connection.getHeaderField("Set-Cookie");
  }

  /** The console starts after the ready line. */
  private static String getWhenListening(String url) throws IOException {
    while (true) {
      try {
        return get(url);
      } catch (ConnectException e) {
        if (Thread.currentThread().isInterrupted()) {
          throw e;
        }
        LockSupport.parkNanos(10_000_000);
      }
    }
  }

  @Test
  void the_console_of_a_broker_and_then_of_its_directory_serve_the_same_page() throws Exception {
    String data = directory.resolve("data").toString();
    String address = "127.0.0.1:" + Ports.free();
    Path file =
        Files.writeString(
            directory.resolve("server.properties"),
            "listeners=PLAINTEXT://127.0.0.1:0\ntidelog.console.address=" + address);
    try (RunningCommand serve =
        RunningCommand.start(
            "serve", "--console", file.toString(), "--console-writable", "--data", data)) {
      assertThat(serve.nextLine()).matches("Tidelog is ready at [0-9.:]+, data in " + data);
      assertThat(getWhenListening("http://" + address + "/api/session"))
          .contains("\"mode\":\"broker\"", "\"writable\":true");
      assertThat(get("http://" + address + "/topics")).contains("<title>Tidelog</title>");
      serve.stop();
      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
      assertThat(serve.nextLine()).isNull();
    }
    assertThatThrownBy(() -> get("http://" + address)).isInstanceOf(ConnectException.class);

    try (RunningCommand console =
        RunningCommand.start("console", "--dir", data, "--listen", "127.0.0.1:0")) {
      String url = console.nextLine().replaceFirst("The console is at (\\S+) .*", "$1");
      // A temporary directory is private.
      String token = console.nextLine().replaceFirst(".* token ", "");
      String cookie = "tidelog_session_" + URI.create(url).getPort() + "=";
      for (Map<String, String> wrong :
          List.<Map<String, String>>of(
              Map.of(), Map.of("Authorization", "Bearer x" + token), Map.of("Cookie", cookie))) {
        assertThatThrownBy(() -> get(url + "/api/topics", wrong)).hasMessageContaining("401");
      }
      assertThat(get(url + "/api/session")).contains("\"needsLogin\":true").doesNotContain(token);
      assertThat(logIn(url, "wrong")).isNull();
      String session = logIn(url, token).replaceFirst(";.*", "");
      assertThat(get(url + "/api/topics", Map.of("Cookie", session))).contains("topics");
      assertThat(get(url + "/api/session", Map.of("Authorization", "Bearer " + token)))
          .contains("\"mode\":\"directory\"", "\"writable\":false");
      assertThat(get(url + "/topics")).contains("<title>Tidelog</title>");
      console.stop();
      assertThat(console.exitCode()).isEqualTo(ExitCode.OK);
    }
  }

  @Test
  void the_registry_responds_at_the_ready_line() throws Exception {
    String address = "127.0.0.1:" + Ports.free();
    try (RunningCommand serve =
        RunningCommand.start(
            "serve",
            "--registry",
            address,
            "--listen",
            "127.0.0.1:0",
            "--data",
            directory.toString())) {
      assertThat(serve.nextLine()).startsWith("Tidelog is ready");
      assertThat(get("http://" + address + "/subjects")).isEqualTo("[]");
      serve.stop();
      assertThat(serve.exitCode()).isEqualTo(ExitCode.OK);
    }
    assertThatThrownBy(() -> get("http://" + address)).isInstanceOf(ConnectException.class);
  }

  @Test
  void a_taken_port_is_reported_before_the_broker_writes_anything() throws IOException {
    try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + taken.getLocalPort();
      CommandRun run = serve("--console", address);

      assertThat(run.exitCode()).isEqualTo(3);
      assertThat(run.err()).contains("[listen-failed]", "console", address, "another program");
      assertThat(directory).isEmptyDirectory();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "--console, 0.0.0.0:0, without a login and TLS",
    "--console, 9080, expected HOST:PORT",
    "--registry, 8081, expected HOST:PORT",
    "--console, http://localhost:9080, expected HOST:PORT",
    "--metrics, localhost:70000, expected HOST:PORT"
  })
  void an_invalid_or_unprotected_address_is_a_usage_error(
      String option, String address, String message) {
    CommandRun run = serve(option, address);

    assertThat(run.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(run.err()).contains(address, message);
    assertThat(directory).isEmptyDirectory();
  }

  @Test
  void without_a_broker_it_needs_a_data_directory_and_a_loopback_address() throws IOException {
    Path partition = directory.resolve("orders-0");
    assertThat(console(partition, "127.0.0.1:0")).contains("does not exist");
    assertThat(console(directory, "127.0.0.1:0")).contains("is not a data directory");
    Files.createFile(Files.createDirectory(partition).resolve("00000000000000000000.log"));
    assertThat(console(partition, "127.0.0.1:0")).contains("is a partition's directory");
    assertThat(console(directory, "0.0.0.0:0")).contains("only on loopback");
  }

  private CommandRun serve(String option, String address) {
    return CommandRun.of(
        "serve", "--data", directory.toString(), "--listen", "127.0.0.1:0", option, address);
  }

  private static String console(Path data, String address) {
    CommandRun run = CommandRun.of("console", "--dir", data.toString(), "--listen", address);
    assertThat(run.exitCode()).isNotEqualTo(ExitCode.OK);
    return run.err();
  }
}
