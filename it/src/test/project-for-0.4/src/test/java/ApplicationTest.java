import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.embedded.EmbeddedTidelog;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ApplicationTest {
  private static final Duration LIMIT = Duration.ofMinutes(2);

  /** Startup fails if the class path lacks a feature that the settings turn on. */
  @Test
  void a_broker_starts_with_the_registry_and_writes_a_restore_point(
      @TempDir Path data, @TempDir Path backup) throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(data)
            .with("tidelog.backup.location", backup.toUri().toString())
            .with("tidelog.backup.interval.ms", "100")
            .with("tidelog.registry.address", "127.0.0.1:0");
    try (Broker unused = Broker.start(settings)) {
      await().atMost(LIMIT).ignoreExceptions().until(() -> hasRestorePoint(backup));
    }
  }

  @Test
  void an_embedded_broker_registers_a_schema() throws Exception {
    try (EmbeddedTidelog broker = EmbeddedTidelog.builder().start()) {
      HttpClient client = HttpClient.newHttpClient();
      HttpRequest register =
          HttpRequest.newBuilder(URI.create(broker.schemaRegistryUrl() + "/subjects/a/versions"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString("{\"schema\":\"\\\"int\\\"\"}"))
              .build();

      await()
          .atMost(LIMIT)
          .until(
              () -> client.send(register, BodyHandlers.ofString()).body(),
              body -> body.contains("\"id\":1"));
    }
  }

  private static boolean hasRestorePoint(Path backup) throws Exception {
    try (Stream<Path> files = Files.walk(backup)) {
      return files.anyMatch(
          file -> Files.isRegularFile(file) && file.toString().contains("/points/"));
    }
  }
}
