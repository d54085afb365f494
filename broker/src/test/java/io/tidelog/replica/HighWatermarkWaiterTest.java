package io.tidelog.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.OffsetsLog;
import io.tidelog.metadata.TestTopics;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.junit.jupiter.api.Test;

class HighWatermarkWaiterTest {
  @Test
  void completes_when_the_offset_is_committed_and_fails_when_the_log_closes() throws IOException {
    try (TestTopics topics = TestTopics.start(new SimDisk(3))) {
      Topic topic = topics.create(NewTopic.named("orders"));
      Partition partition = topic.partitions().get(0);
      PartitionLog log = partition.log();
      CompletableFuture<Void> first = partition.awaitCommit(0);
      CompletableFuture<Void> second = partition.awaitCommit(1);
      assertThat(first).isNotDone();

      log.append(OffsetsLog.commits(0, 1).buffer(), 0, AppendSource.COORDINATOR);
      assertThat(first).isCompleted();
      assertThat(partition.awaitCommit(0)).isCompleted();
      assertThat(second).isNotDone();

      topics.delete(topic);
      assertThatThrownBy(() -> TestTopics.await(second)).isInstanceOf(KafkaStorageException.class);
    }
  }
}
