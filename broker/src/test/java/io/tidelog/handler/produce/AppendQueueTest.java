package io.tidelog.handler.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.NewTopic;
import io.tidelog.metadata.TestTopics;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.Workers;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Map;
import java.util.Queue;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What waits for the end of a loop's round is bounded, whatever clients send. */
class AppendQueueTest {
  private static final short VERSION = 9;

  private final Queue<Runnable> tasks = new ArrayDeque<>();
  private final EventLoop loop = new HeldLoop();
  private final RequestDecoder decoder = new RequestDecoder(Frames.everything());
  private TestTopics topics;
  private ProduceHandler handler;
  private int unanswered;

  @BeforeEach
  void start() throws IOException {
    topics = TestTopics.start(new SimDisk(1), Map.of());
    topics.create(NewTopic.named("orders").withPartitions(1));
    handler =
        new ProduceHandler(
            topics.cache(), null, AccessControl.OPEN, new Workers(Platform.SYSTEM), null);
  }

  @AfterEach
  void stop() throws IOException {
    topics.close();
  }

  @Test
  void requests_wait_for_the_end_of_their_round_and_no_longer() throws Exception {
    for (int round = 0; round < 2; round++) {
      for (int i = 0; i < 10; i++) {
        produce(1, 100, 0);
      }
      assertThat(unanswered).isEqualTo(10);
      tasks.remove().run();
      assertThat(unanswered).isZero();
    }
  }

  @Test
  void a_round_has_one_task_however_many_requests_it_has() throws Exception {
    for (int i = 0; i < 3_000; i++) {
      produce(i % 600 == 599 ? 0 : 1, 10, 0);
      assertThat(unanswered).isLessThan(256);
    }
    assertThat(tasks).hasSize(1);
  }

  @Test
  void less_than_a_megabyte_of_records_waits() throws Exception {
    for (int i = 0; i < 10; i++) {
      produce(1, 210_000, 0);
      assertThat(unanswered).isEqualTo((i + 1) % 5);
    }
  }

  @Test
  void after_many_rows_without_records_nothing_waits_until_the_next_round() throws Exception {
    produce(1, 10, 6_000);
    assertThat(unanswered).isOne();
    for (int rows : new int[] {6_000, 0, 1_000}) {
      produce(1, 10, rows);
      assertThat(unanswered).isZero();
    }
    tasks.remove().run();
    produce(1, 10, 0);
    assertThat(unanswered).isOne();
  }

  /** One record for the partition that there is, and rows for so many that there are not. */
  private void produce(int acks, int valueBytes, int emptyRows) throws BadRequestException {
    TopicProduceData topic = new TopicProduceData().setName("orders");
    MemoryRecords batch =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(1L, new byte[valueBytes]));
    for (int i = 0; i <= emptyRows; i++) {
      topic
          .partitionData()
          .add(new PartitionProduceData().setIndex(i).setRecords(i == 0 ? batch : null));
    }
    ProduceRequestData body = new ProduceRequestData().setAcks((short) acks);
    body.topicData().add(topic);
    ByteBuffer frame = Frames.of(ApiKeys.PRODUCE, VERSION, body);
    unanswered++;
    handler.handle(decoder.decode(frame, Frames.PEER, loop, () -> {}), new Counted());
  }

  private final class Counted implements Responder {
    @Override
    public void complete(ApiMessage body) {
      unanswered--;
    }

    @Override
    public void none() {
      unanswered--;
    }

    @Override
    public void fail(Throwable cause) {
      throw new AssertionError(cause);
    }

    @Override
    public void closeConnection() {
      throw new AssertionError();
    }

    @Override
    public void mute(long millis) {
      throw new AssertionError("no quota is set");
    }

    @Override
    public void whenAbandoned(Runnable action) {}
  }

  private final class HeldLoop implements EventLoop {
    @Override
    public void execute(Runnable task) {
      tasks.add(task);
    }

    @Override
    public Timeout schedule(Runnable task, long delayMs) {
      throw new AssertionError("nothing waits for a time");
    }

    @Override
    public boolean isCurrent() {
      return true;
    }

    @Override
    public long nanoTime() {
      return 0;
    }
  }
}
