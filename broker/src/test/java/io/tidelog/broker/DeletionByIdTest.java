package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData.DeleteTopicState;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DeletionByIdTest {
  @ParameterizedTest
  @CsvSource({"true, UNKNOWN_TOPIC_ID, 999", "false, TOPIC_DELETION_DISABLED, 1000"})
  void each_of_a_thousand_ids_gets_a_result_with_a_key_of_its_own(
      boolean isEnabled, Errors error, int failures, @TempDir Path directory) throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(directory).with("delete.topic.enable", String.valueOf(isEnabled));
    try (TestBroker broker = TestBroker.start(settings, new NioDisk());
        var client = broker.connect()) {
      DeleteTopicsRequestData request = new DeleteTopicsRequestData();
      request.topics().add(new DeleteTopicState().setTopicId(broker.create("orders").id()));
      while (request.topics().size() < 1000) {
        request.topics().add(new DeleteTopicState().setTopicId(Uuid.randomUuid()));
      }

      DeleteTopicsResponse response = (DeleteTopicsResponse) client.call(request, 6);

      assertThat(response.errorCounts()).containsEntry(error, failures);
      assertThat(response.data().responses())
          .extracting(result -> result.name())
          .doesNotHaveDuplicates();
      assertThat(broker.topics().find("orders").isEmpty()).isEqualTo(isEnabled);
    }
  }
}
