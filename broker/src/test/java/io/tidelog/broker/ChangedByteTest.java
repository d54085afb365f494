package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.replica.Topic;
import io.tidelog.storage.heal.LogHealing;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A byte changes on the disk of a single node, seconds after its write. */
class ChangedByteTest extends WithHeldWork {
  private static final int BATCHES = 30;

  private Topic topic;

  @BeforeEach
  void fill() throws IOException {
    topic = broker.harmed().create("payments");
    for (int i = 0; i < BATCHES; i++) {
      client.produce(topic, 0, Batches.sized(1, 100_000));
    }
    client.limits(110_000, 110_000);
  }

  private void change(int batch) throws IOException {
    var path = broker.log(topic, 0).directory().resolve("00000000000000000000.log");
    try (DiskFile file = disk.open(path)) {
      file.write(ByteBuffer.wrap(new byte[] {-7, -7}), file.sizeBytes() / BATCHES * batch + 500);
    }
  }

  @Test
  void a_loop_leaves_the_record_of_a_corrupt_batch_to_a_worker() throws IOException {
    change(0);
    LogHealing.of(broker.log(topic, 0)).distrust();

    assertThat(client.fetch(topic, 0, 0).errorCode()).isEqualTo(Errors.CORRUPT_MESSAGE.code());
    assertThat(workerCalls).anyMatch(call -> call.contains("corrupt-offsets-checkpoint"));
  }

  /** A worker reads the first batches, and the read-ahead loads the later ones. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 20, BATCHES - 1})
  void a_batch_that_comes_from_the_disk_is_checked_before_it_is_sent(int changed)
      throws IOException {
    letDataGoCold();
    change(changed);

    for (long offset = 0; offset < changed; offset++) {
      assertThat(Batches.offsets(client.fetch(topic, 0, offset))).containsExactly(offset);
      awaitIdleDiskWorkers();
    }

    assertThat(client.fetch(topic, 0, changed).errorCode())
        .isEqualTo(Errors.CORRUPT_MESSAGE.code());
  }
}
