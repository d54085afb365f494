package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.net.HandOvers;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A write that blocks holds one thread, and not its loop. The broker has two data directories. */
class BlockedWritesTest extends WithHeldWork {
  private static final String LOOP = "tidelog-loop-";
  private static final Path FIRST = Path.of("/first");
  private static final Path SECOND = Path.of("/second");
  private static final int CONNECTIONS = 3;

  private Topic topic;

  /** The partitions in the directory that blocks, and in the bystander's. */
  private final List<Integer> sick = new ArrayList<>();

  private final List<Integer> healthy = new ArrayList<>();
  private Path sickDirectory;

  @Override
  BrokerSettings settings() {
    return super.settings().with("log.dirs", FIRST + "," + SECOND);
  }

  @BeforeEach
  void placePartitions() throws IOException {
    Topic bystander = broker.topics().find("bystander").orElseThrow();
    sickDirectory = broker.log(bystander, 0).directory().startsWith(FIRST) ? SECOND : FIRST;
    topic = broker.create("t", 24, Map.of());
    for (int partition = 0; partition < 24; partition++) {
      (broker.log(topic, partition).directory().startsWith(sickDirectory) ? sick : healthy)
          .add(partition);
      client.produce(topic, partition, Batches.of("first")); // Opens the indexes.
    }
  }

  private void send(DataClient from, int partition, String value) throws IOException {
    ProduceRequest request = from.produceRequest(topic, partition, Batches.of(value));
    if (request.acks() == 0) {
      from.wire().sendUnanswered(request);
    } else {
      from.wire().send(request);
    }
  }

  private List<String> stored(int partition) throws IOException {
    return Batches.values(connect().fetch(topic, partition, 1));
  }

  private Hold blockClient() throws Exception {
    Hold hold = hold("write", sickDirectory + "/");
    send(client, sick.get(0), "blocked");
    hold.awaitThreadOf(LOOP);
    return hold;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, -1})
  void others_are_served_and_nothing_of_the_blocked_connection_overtakes(int acks)
      throws Exception {
    client.acks(acks);
    Hold hold = blockClient();
    client.acks(1);
    send(client, sick.get(0), "next");
    send(client, healthy.get(0), "elsewhere");

    requireBystanderIsServed();
    assertThat(connect().produce(topic, healthy.get(1), Batches.of("new")).errorCode()).isZero();
    assertThat(stored(sick.get(0))).isEmpty();
    assertThat(client.wire().available()).isZero();

    assertThat(blockedWriteNanos()).isPositive();

    hold.release();
    for (long offset : acks == 0 ? List.of(2L, 1L) : List.of(1L, 2L, 1L)) {
      assertThat(produced(client).baseOffset()).isEqualTo(offset);
    }
    assertThat(stored(sick.get(0))).containsExactly("blocked", "next");
    workerCalls.clear();
    client.produce(topic, sick.get(1), Batches.of("on the loop again"));
    assertThat(workerCalls).isEmpty();
    await(() -> blockedWriteNanos() == 0);
  }

  private long blockedWriteNanos() {
    var listeners = broker.broker().internals().components().metrics().listeners();
    return listeners.get(0).loops().get(0).writeNanos();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2})
  void requests_that_share_its_flush_get_their_responses(int blockedOne) throws Exception {
    Hold hold = hold("write", sickDirectory + "/");
    List<DataClient> clients =
        inOneRound((from, i) -> send(from, (i == blockedOne ? sick : healthy).get(i), "v"));
    hold.awaitThreadOf(LOOP);

    DataClient waiting = clients.remove(blockedOne);
    for (DataClient other : clients) {
      assertThat(produced(other).baseOffset()).isOne();
    }
    assertThat(waiting.wire().available()).isZero();
    hold.release();
    assertThat(produced(waiting).baseOffset()).isOne();
  }

  @Test
  void a_blocked_directory_takes_one_thread_of_a_loop_and_only_its_own_workers() throws Exception {
    Hold hold = blockClient();
    List<DataClient> waiting = new ArrayList<>();
    for (int partition : sick.subList(1, sick.size())) {
      waiting.add(connect());
      send(waiting.get(waiting.size() - 1), partition, "v");
    }
    for (int i = 0; i < 8; i++) {
      hold.awaitThreadOf(DISK_WORKER + "append-");
    }

    requireBystanderIsServed();
    assertThat(connect().produce(topic, healthy.get(0), Batches.sized(3, 100_000)).errorCode())
        .as("a large request, which a worker appends")
        .isZero();
    letDataGoCold();
    assertThat(Batches.values(connect().fetch(topic, healthy.get(1), 0))).containsExactly("first");
    assertThat(hold.heldThreads()).isEmpty();

    hold.release();
    for (DataClient one : waiting) {
      assertThat(produced(one).baseOffset()).isOne();
    }
  }

  @Test
  void appends_that_need_much_cpu_block_only_the_workers_of_their_directory() throws Exception {
    Hold hold = hold("write", sickDirectory + "/");
    var large =
        MemoryRecords.withRecords(Compression.gzip().build(), new SimpleRecord(new byte[900_000]));
    for (int partition : sick) {
      DataClient producer = connect();
      producer.wire().send(producer.produceRequest(topic, partition, large));
    }
    hold.awaitThreadOf(COMPUTE_WORKER);
    hold.awaitThreadOf(COMPUTE_WORKER);

    assertThat(connect().produce(topic, healthy.get(0), large).errorCode()).isZero();
  }

  @Test
  void the_loop_does_not_read_a_file_whose_write_is_blocked() throws Exception {
    blockClient();
    requireBystanderIsServed();
    Hold read = hold("read", "/t-" + sick.get(0) + "/");
    DataClient consumer = connect();
    consumer.wire().send(consumer.fetchRequest(topic, sick.get(0), 0));

    read.awaitThreadOf(DISK_WORKER);
    requireBystanderIsServed();
  }

  @Test
  void after_a_hand_over_only_the_clients_that_wait_are_disconnected() throws Exception {
    Hold hold = blockClient();
    requireBystanderIsServed();

    server.disconnectWaiting(0);

    assertThat(client.wire().isClosedByBroker()).isTrue();
    for (int i = 0; i < 20; i++) {
      requireBystanderIsServed(); // These would reuse a buffer that was released too early.
    }
    hold.release();
    await(() -> broker.log(topic, sick.get(0)).view().highWatermark() == 2);
    assertThat(stored(sick.get(0))).containsExactly("blocked");
  }

  @Test
  void a_blocked_offset_commit_delays_only_its_coordinator() throws Exception {
    broker.create("__consumer_offsets", 1, Map.of());
    var partitions = List.of(new OffsetCommitRequestPartition().setCommittedOffset(1));
    var commit =
        new OffsetCommitRequestData()
            .setGroupId("group")
            .setTopics(
                List.of(new OffsetCommitRequestTopic().setName("t").setPartitions(partitions)));
    // A commit stays on the loop only if the coordinator is idle.
    AtomicBoolean isBlocked = new AtomicBoolean();
    CompletableFuture<Void> released = new CompletableFuture<>();
    beforeLoopWrite =
        path -> {
          if (path.toString().contains("__consumer_offsets") && !isBlocked.getAndSet(true)) {
            released.join();
          }
        };
    try {
      while (!isBlocked.get()) {
        client.wire().send(commit, 8);
        await(() -> isBlocked.get() || hasResponse(client));
        if (!isBlocked.get()) {
          client.wire().receive();
        }
      }
      requireBystanderIsServed();
      assertThat(client.wire().available()).isZero();
    } finally {
      released.complete(null);
    }
    assertThat(client.wire().receive().errorCounts()).containsOnlyKeys(Errors.NONE);
  }

  /**
   * Three connections pipeline into two logs. One or two of the loop's writes are left behind, and
   * go on at once, beside the new thread.
   */
  @ParameterizedTest
  @CsvSource({"0", "1", "-1"})
  void a_hand_over_at_any_write_keeps_the_order_and_responds_once(int acks) throws Exception {
    int sent = 0;
    AtomicInteger handOvers = new AtomicInteger();
    for (int first = 0; first < 4; first++) {
      for (int second = first; second < 4; second++) {
        List<Integer> chosen = List.of(first, second);
        AtomicInteger writes = new AtomicInteger();
        beforeLoopWrite =
            path -> {
              if (path.toString().endsWith(".log") && chosen.contains(writes.getAndIncrement())) {
                HandOvers.leaveCallerBehind(server);
                handOvers.incrementAndGet();
              }
            };
        pipeline(acks, sent, 6);
        sent += 6;
      }
    }
    assertThat(handOvers).hasValueGreaterThanOrEqualTo(4);
    requireAllInOrder(sent);
  }

  @Test
  void so_do_hand_overs_that_race_with_the_end_of_a_write() throws Exception {
    AtomicBoolean isDone = new AtomicBoolean();
    Thread watcher =
        new Thread(() -> {
          while (!isDone.get()) {
            HandOvers.check(server);
            HandOvers.check(server);
            LockSupport.parkNanos(20_000);
          }
        });
    watcher.start();
    int sent = 0;
    try {
      for (Thread first = null; sent < 1200 || first.isAlive(); sent += 20) {
        first = first == null ? HandOvers.thread(server) : first;
        pipeline(sent % 3 - 1, sent, 20);
      }
    } finally {
      isDone.set(true);
      watcher.join();
    }
    requireAllInOrder(sent);
  }

  /** Each connection alternates between the directories. Its last request always has a response. */
  private void pipeline(int acks, int from, int count) throws Exception {
    List<DataClient> clients =
        inOneRound((sender, id) -> {
          for (int i = from; i < from + count; i++) {
            sender.acks(i == from + count - 1 ? 1 : acks);
            send(sender, (i % 2 == 0 ? sick : healthy).get(0), id + ":" + i);
          }
        });
    for (DataClient sender : clients) {
      for (int i = acks == 0 ? count - 1 : 0; i < count; i++) {
        assertThat(produced(sender).errorCode()).isZero();
      }
      assertThat(sender.wire().available()).isZero();
      disconnect(sender);
    }
  }

  private void requireAllInOrder(int sent) throws IOException {
    for (int parity = 0; parity < 2; parity++) {
      List<String> values = stored((parity == 0 ? sick : healthy).get(0));
      for (int id = 0; id < CONNECTIONS; id++) {
        String prefix = id + ":";
        assertThat(values.stream().filter(value -> value.startsWith(prefix)).toList())
            .isEqualTo(
                IntStream.iterate(parity, i -> i < sent, i -> i + 2)
                    .mapToObj(i -> prefix + i)
                    .toList());
      }
    }
  }

  private interface Sends {
    void to(DataClient from, int number) throws IOException;
  }

  /** Holds the loop in a handler while new connections send. */
  private List<DataClient> inOneRound(Sends sends) throws Exception {
    List<DataClient> clients = new ArrayList<>();
    for (int i = 0; i < CONNECTIONS; i++) {
      clients.add(connect());
      clients.get(i).fetch(topic, 0, 1);
    }
    CompletableFuture<Void> isHeld = new CompletableFuture<>();
    CompletableFuture<Void> haveSent = new CompletableFuture<>();
    beforeRequest =
        request -> {
          isHeld.complete(null);
          haveSent.join();
        };
    try {
      client.wire().send(client.fetchRequest(topic, 0, 1));
      isHeld.get();
      for (int i = 0; i < CONNECTIONS; i++) {
        sends.to(clients.get(i), i);
      }
    } finally {
      haveSent.complete(null);
    }
    fetched(client);
    return clients;
  }

  private static boolean hasResponse(DataClient one) {
    try {
      return one.wire().available() > 0;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }
}
