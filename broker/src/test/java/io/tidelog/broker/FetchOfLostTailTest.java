package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchResponse;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The last batch of a log is lost after a clean shutdown, so offsets 5 to 9 have no records. */
class FetchOfLostTailTest extends WithBroker {
  private static final int LONG_MS = 60_000;

  private Topic topic;

  @BeforeEach
  void loseTheSecondBatch() throws IOException {
    topic = broker.create("orders");
    client.produce(topic, 0, Batches.of("a", "b", "c", "d", "e"));
    long firstBatchBytes = broker.log(topic, 0).sizeBytes();
    client.produce(topic, 0, Batches.of("f", "g", "h", "i", "j"));
    stop();
    Path segment = directory.resolve("orders-0").resolve("00000000000000000000.log");
    try (FileChannel file = FileChannel.open(segment, StandardOpenOption.WRITE)) {
      file.truncate(firstBatchBytes);
    }
    start();
    broker.harmed();
  }

  @Test
  void a_fetch_of_a_lost_offset_fails_until_the_loss_is_accepted() throws IOException {
    assertThat(client.fetch(topic, 0, 5).errorCode()).isEqualTo(Errors.CORRUPT_MESSAGE.code());
  }

  @Test
  void a_fetch_returns_only_batches_that_are_on_disk() throws IOException {
    GivenUp.missingIn(broker, "orders");
    PartitionData first = client.fetch(topic, 0, 0);
    assertThat(Batches.offsets(first)).containsExactly(0L, 1L, 2L, 3L, 4L);
    assertThat(Batches.batchSizes(first)).hasSize(1);
    for (long offset = 5; offset <= 10; offset++) {
      PartitionData lost = client.fetch(topic, 0, offset);
      assertThat(lost.errorCode()).isZero();
      assertThat(lost.highWatermark()).isEqualTo(10);
      assertThat(Batches.batchSizes(lost)).as("offset %d", offset).isEmpty();
    }
  }

  @Test
  void a_fetch_of_a_lost_offset_waits_and_gets_the_next_append() throws IOException {
    GivenUp.missingIn(broker, "orders");
    client.waiting(LONG_MS, 1).wire().send(client.fetchRequest(topic, 0, 5));
    try (DataClient other = broker.dataClient()) {
      // The broker has one event loop, so it has read the fetch when this returns.
      assertThat(other.listOffsets(topic, 0, -1).offset()).isEqualTo(10);
      other.produce(topic, 0, Batches.of("k"));
    }
    FetchResponse response = (FetchResponse) client.wire().receive();
    PartitionData fetched = response.data().responses().get(0).partitions().get(0);
    assertThat(Batches.offsets(fetched)).containsExactly(10L);
    assertThat(Batches.values(fetched)).containsExactly("k");
  }
}
