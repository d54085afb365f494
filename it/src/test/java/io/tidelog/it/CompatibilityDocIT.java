package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.kafka.RawClient;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.common.message.ApiMessageType.ListenerType;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** docs/reference/compatibility.md says that a broker offers exactly Kafka's APIs and versions. */
class CompatibilityDocIT {
  @TempDir Path directory;

  @Test
  void a_running_broker_offers_the_apis_and_versions_of_kafka() throws Exception {
    assertThat(ranges(tidelogs())).isNotEmpty().isEqualTo(ranges(kafkas()));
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

  private static List<String> ranges(ApiVersionCollection apis) {
    return apis.stream()
        .map(api -> ApiKeys.forId(api.apiKey()) + " " + api.minVersion() + "-" + api.maxVersion())
        .sorted()
        .toList();
  }
}
