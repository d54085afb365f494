package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.console.Console;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.URLConnection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.core.ThrowingRunnable;

/**
 * The three views of health: the command, the console's API and the metrics.
 *
 * @param login NAME:PASSWORD for the console; null if it has no login
 * @param options those of the command
 */
record HealthViews(Console console, String login, List<String> options) {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern FOUND =
      Pattern.compile("(?m)^tidelog_health_findings\\{finding=\"([^\"]+)\".* [1-9]\\d*$");

  HealthViews(Console console, String bootstrap) {
    this(console, null, List.of("--bootstrap", bootstrap));
  }

  static void eventually(ThrowingRunnable assertion) {
    await()
        .pollDelay(Duration.ZERO)
        .pollInSameThread()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(assertion);
  }

  CommandRun run(String... command) {
    return CommandRun.of(
        Stream.concat(Stream.of(command), options.stream()).toArray(String[]::new));
  }

  CommandRun onTerminal(String command) {
    return CommandRun.onTerminal(
        Stream.concat(Stream.of(command), options.stream()).toArray(String[]::new));
  }

  /** Waits until all views have exactly these findings, and returns what the command printed. */
  String show(int exitCode, String... findings) {
    List<CommandRun> runs = new ArrayList<>();
    eventually(() -> {
      JsonNode api = api();
      assertThat(findingsOf(api.get("findings"))).as("%s", api).containsExactly(findings);
      assertThat(api.get("status").asText())
          .isEqualTo(exitCode != 0 ? "failed" : findings.length > 0 ? "warning" : "ok");
      assertThat(FOUND.matcher(get("/metrics")).results().map(found -> found.group(1)))
          .containsExactlyInAnyOrder(findings);
      CommandRun run = run("health", "--json");
      assertThat(findingsOf(JSON.readTree("[" + String.join(",", run.lines()) + "]")))
          .as(run.out() + run.err())
          .containsExactly(findings);
      assertThat(run.exitCode()).isEqualTo(exitCode);
      runs.add(run);
    });
    return runs.get(0).out();
  }

  private static List<String> findingsOf(JsonNode rows) {
    List<String> findings = new ArrayList<>();
    for (JsonNode row : rows) {
      if (row.hasNonNull("finding")) {
        assertThat(row.get("advice").asText()).isNotBlank();
        findings.add(row.get("finding").asText());
      }
    }
    return findings.stream().distinct().toList();
  }

  JsonNode api() throws IOException {
    return JSON.readTree(get("/api/health/cluster"));
  }

  String get(String path) throws IOException {
    URLConnection connection =
        URI.create(console.url().orElseThrow()).resolve(path).toURL().openConnection();
    if (login != null) {
      connection.setRequestProperty(
          "Authorization", "Basic " + Base64.getEncoder().encodeToString(login.getBytes(UTF_8)));
    }
    try (InputStream body = connection.getInputStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }
}
