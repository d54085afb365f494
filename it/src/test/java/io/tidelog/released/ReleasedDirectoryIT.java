package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a release stored is served whole: every codec, compaction, transactions, a repair. */
class ReleasedDirectoryIT {
  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "10820a4, clean-shutdown.zip",
    "10820a4, killed.zip",
    "e6884c6c, clean-shutdown.zip",
    "e6884c6c, killed.zip",
    "bf7be024, clean-shutdown.zip",
    "bf7be024, killed.zip",
    "cfa99913, clean-shutdown.zip",
    "cfa99913, killed.zip",
    "88343cd8, clean-shutdown.zip",
    "88343cd8, killed.zip",
    "c7d0fa0f, clean-shutdown.zip",
    "c7d0fa0f, killed.zip",
    "c0a71152, clean-shutdown.zip",
    "c0a71152, killed.zip",
    "d64b2070, clean-shutdown.zip",
    "d64b2070, killed.zip"
  })
  void clients_see_what_the_release_served_and_can_append(String commit, String recorded)
      throws Exception {
    Release release = new Release(commit);
    Path data = release.extract(recorded, directory);
    try (Broker broker = Broker.start(Release.settings(data));
        var producer = TestClients.producer(Release.client(broker))) {
      assertThat(ClientView.data(Release.client(broker)))
          .containsExactlyElementsOf(release.lines("served.txt"));
      assertThat(producer.send(new ProducerRecord<>("repaired", "next")).get().offset())
          .isEqualTo(15);
    }
  }
}
