package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Shows that the checks of {@link CrashLoopIT} can fail. */
class SequencesTest {
  @ParameterizedTest
  @CsvSource({
    ", 0, 1, read twice",
    ", 0, 3, lost or reordered",
    ", 0, -1, aborted record",
    "key, 1, 2, read twice",
    "key, 1, 4, lost or reordered"
  })
  void only_the_next_number_is_accepted(String key, int first, String third, String problem) {
    Sequences sequences = new Sequences();
    sequences.add(new ConsumerRecord<>("t", 0, 0, key, "" + first));
    sequences.add(new ConsumerRecord<>("t", 0, 1, key, "" + (first + 1)));

    assertThatThrownBy(() -> sequences.add(new ConsumerRecord<>("t", 0, 2, key, third)))
        .hasMessageContaining(problem);
    assertThat(sequences.size("t")).isEqualTo(2);
  }
}
