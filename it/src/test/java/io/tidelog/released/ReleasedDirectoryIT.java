package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import java.nio.file.Path;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What the release stored is served whole: every codec, compaction, transactions, a repair. */
class ReleasedDirectoryIT {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(strings = {"clean-shutdown.zip", "killed.zip"})
  void clients_see_what_the_release_served_and_can_append(String recorded) throws Exception {
    Path data = Release.extract(recorded, directory);
    try (Broker broker = Broker.start(Release.settings(data));
        var producer =
            new KafkaProducer<>(
                Release.client(broker), new StringSerializer(), new StringSerializer())) {
      assertThat(Release.served(broker)).containsExactlyElementsOf(Release.lines("served.txt"));
      assertThat(producer.send(new ProducerRecord<>("repaired", "next")).get().offset())
          .isEqualTo(15);
    }
  }
}
