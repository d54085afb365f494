package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.kafka.RawClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The table of docs/reference/compatibility.md is what a broker that runs says of itself, beside
 * what Kafka's own code makes a broker say.
 */
class CompatibilityDocIT {
  private static final String HEAD =
      "| key | API | Kafka 4.4.0 | Tidelog |\n| --- | --- | --- | --- |\n";
  private static final String NOT_OFFERED = "–";

  @TempDir Path directory;

  @Test
  void the_table_of_apis_is_what_the_running_broker_offers_beside_kafka() throws Exception {
    String table = table(kafkas(), tidelogs());
    Path document =
        Path.of("..", "docs", "reference", "compatibility.md").toAbsolutePath().normalize();
    String text = Files.readString(document);
    int start = text.indexOf(HEAD);
    int end = text.indexOf("\n\n", start);
    assertThat(start).as("where the table begins").isPositive();
    Path wanted = Path.of("target", "compatibility.md").toAbsolutePath();
    Files.writeString(wanted, text.substring(0, start) + table + text.substring(end + 1));
    assertThat(Files.readString(wanted))
        .withFailMessage("The table of APIs is out of date. Run: cp %s %s", wanted, document)
        .isEqualTo(text);
  }

  /** What a broker of Kafka without a receiver of telemetry advertises. */
  private static ApiVersionCollection kafkas() {
    return ApiVersionsResponse.brokerApiVersions(ListenerType.BROKER, false, false);
  }

  private ApiVersionCollection tidelogs() throws Exception {
    try (Broker broker = Broker.start(BrokerSettings.embedded(directory))) {
      ApiVersionsRequest request = new ApiVersionsRequest.Builder().build();
      return ((ApiVersionsResponse) RawClient.callOnce(broker.port(), request)).data().apiKeys();
    }
  }

  private static String table(ApiVersionCollection kafka, ApiVersionCollection tidelog) {
    Set<Short> keys = new TreeSet<>();
    kafka.forEach(api -> keys.add(api.apiKey()));
    tidelog.forEach(api -> keys.add(api.apiKey()));
    StringBuilder table = new StringBuilder(HEAD);
    for (short key : keys) {
      table.append(
          "| %d | %s | %s | %s |%n"
              .formatted(
                  key,
                  ApiKeys.forId(key).name,
                  versions(kafka.find(key)),
                  versions(tidelog.find(key))));
    }
    return table.toString();
  }

  private static String versions(ApiVersion api) {
    if (api == null) {
      return NOT_OFFERED;
    }
    return api.minVersion() == api.maxVersion()
        ? Short.toString(api.maxVersion())
        : api.minVersion() + "–" + api.maxVersion();
  }
}
