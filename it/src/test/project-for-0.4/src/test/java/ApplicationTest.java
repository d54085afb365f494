import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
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

  @Test
  void the_broker_registers_a_schema_and_writes_a_restore_point(
      @TempDir Path data, @TempDir Path backup) throws Exception {
    String address = "127.0.0.1:" + Integer.getInteger("free.port");
    BrokerSettings settings =
        BrokerSettings.embedded(data)
            .with("tidelog.backup.location", backup.toUri().toString())
            .with("tidelog.backup.interval.ms", "100")
            .with("tidelog.registry.address", address);
    try (Broker broker = Broker.start(settings)) {
      HttpClient client = HttpClient.newHttpClient();
      HttpRequest register =
          HttpRequest.newBuilder(URI.create("http://" + address + "/subjects/a/versions"))
              .header("Content-Type", "application/json")
              .POST(HttpRequest.BodyPublishers.ofString("{\"schema\":\"\\\"int\\\"\"}"))
              .build();

      await()
          .atMost(LIMIT)
          .until(
              () -> client.send(register, BodyHandlers.ofString()).body(),
              body -> body.contains("\"id\":1"));
      await().atMost(LIMIT).ignoreExceptions().until(() -> hasRestorePoint(backup));
    }
  }

  private static boolean hasRestorePoint(Path backup) throws Exception {
    try (Stream<Path> files = Files.walk(backup)) {
      return files.anyMatch(
          file -> Files.isRegularFile(file) && file.toString().contains("/points/"));
    }
  }
}
