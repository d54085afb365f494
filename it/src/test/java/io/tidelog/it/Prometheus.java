package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A real Prometheus on loopback that scrapes one loopback port. */
final class Prometheus implements AutoCloseable {
  private static final String CONFIG =
      """
      global: {scrape_interval: 1s, evaluation_interval: 1s}
      rule_files: ["%s"]
      scrape_configs:
        - job_name: tidelog
          static_configs: [{targets: ["127.0.0.1:%d"]}]
      """;

  private final Process process;
  private final int port;

  /** The exit code and all output of promtool. */
  record Check(int exitCode, String output) {}

  private Prometheus(Process process, int port) {
    this.process = process;
    this.port = port;
  }

  /** Does not wait until it responds. Its log goes to this process's standard error. */
  static Prometheus start(Path directory, int targetPort, Path rules) throws IOException {
    int port = Ports.free();
    Path config = directory.resolve("prometheus.yml");
    Files.writeString(config, CONFIG.formatted(rules.toAbsolutePath(), targetPort));
    List<String> command =
        List.of(
            "prometheus",
            "--config.file=" + config,
            "--storage.tsdb.path=" + directory.resolve("tsdb"),
            "--web.listen-address=127.0.0.1:" + port,
            "--log.level=warn");
    return new Prometheus(ChildJvm.startLogged(command), port);
  }

  static Check promtool(Path input, String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of("promtool"));
    command.addAll(List.of(arguments));
    Process tool =
        new ProcessBuilder(command).redirectInput(input.toFile()).redirectErrorStream(true).start();
    String output = new String(tool.getInputStream().readAllBytes(), UTF_8);
    return new Check(tool.waitFor(), output);
  }

  /** The body of a response from a loopback port; any status but 200 throws. */
  static byte[] get(int port, String path) throws IOException {
    URI address = URI.create("http://127.0.0.1:" + port + path);
    HttpURLConnection http = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
    boolean isOk = http.getResponseCode() == HttpURLConnection.HTTP_OK;
    try (InputStream body = isOk ? http.getInputStream() : http.getErrorStream()) {
      byte[] bytes = body == null ? new byte[0] : body.readAllBytes();
      if (!isOk) {
        throw new IOException(
            http.getResponseCode() + " for " + path + ": " + new String(bytes, UTF_8));
      }
      return bytes;
    }
  }

  JsonNode api(String path) throws IOException {
    return new ObjectMapper().readTree(get(port, "/api/v1/" + path)).get("data");
  }

  /** The series of an instant query. It throws if Prometheus rejects the query. */
  JsonNode query(String expression) throws IOException {
    return api("query?query=" + URLEncoder.encode(expression, UTF_8)).get("result");
  }

  /** The value of a query with exactly one result, otherwise NaN. */
  double value(String expression) throws IOException {
    JsonNode series = query(expression);
    return series.size() == 1 ? series.at("/0/value/1").asDouble() : Double.NaN;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
