package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.EventQueues;
import io.tidelog.coordinator.LedPartitions;
import io.tidelog.replica.LeaderReplica;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a leader still does while some of its writes are blocked. */
class BlockedLeadersTest {
  /** By the name of the partition's directory. */
  private final Map<String, CompletableFuture<Void>> releases = new ConcurrentHashMap<>();

  private final Semaphore blocked = new Semaphore(0);
  private ScriptedCluster cluster;

  @BeforeEach
  void start() throws IOException {
    cluster = new ScriptedCluster(Map.of());
    cluster.stop();
    cluster.use(
        DiskCalls.observe(
            cluster.disk(),
            (call, path, arguments) -> {
              if (call.equals("write") && path.toString().endsWith(".log")) {
                var release = releases.get(path.getParent().getFileName().toString());
                if (release != null) {
                  blocked.release();
                  release.join();
                }
              }
            }));
    cluster.start();
  }

  @AfterEach
  void stop() throws IOException {
    releases.values().forEach(release -> release.complete(null));
    cluster.close();
  }

  @Test
  void high_watermarks_that_wait_for_blocked_writes_do_not_hold_up_another() throws Exception {
    List<Topic> topics = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      topics.add(cluster.create("t" + i, 1, 2));
      cluster.client().acks(1).produce(topics.get(i), 0, Batches.of("a"));
    }
    for (Topic topic : topics) {
      releases.put(topic.name() + "-0", new CompletableFuture<>());
      DataClient producer = cluster.client().acks(1);
      producer.wire().send(producer.produceRequest(topic, 0, Batches.of("b")));
      blocked.acquire();
      cluster.follower(2).name(topic, 0, 1).fetch();
    }

    releases.get("t7-0").complete(null);

    await(() -> cluster.current(topics.get(7)).offsets().highWatermark() == 1);
    assertThat(cluster.current(topics.get(0)).offsets().highWatermark()).isZero();
  }

  @Test
  void a_coordinator_rejects_new_requests_after_a_hand_over_although_its_queue_is_blocked()
      throws Exception {
    LeaderReplica replica = (LeaderReplica) cluster.current(cluster.create("offsets", 1, 2));
    LedPartitions led = new LedPartitions();
    led.add(replica);
    CompletableFuture<Void> release = new CompletableFuture<>();
    EventQueues queues = new EventQueues(led, Platform.SYSTEM, "events-", 1);
    try {
      queues.enqueueLast(
          new Event(
              () -> {
                blocked.release();
                release.join();
              },
              new CompletableFuture<>()));
      blocked.acquire();
      replica.leader().depose();

      Event later = new Event(() -> {}, new CompletableFuture<>());
      queues.enqueueLast(later);

      assertThat(later.failure.getNow(null)).isInstanceOf(NotCoordinatorException.class);
    } finally {
      release.complete(null);
      queues.close();
    }
  }

  private record Event(Runnable work, CompletableFuture<Throwable> failure)
      implements CoordinatorEvent {
    @Override
    public TopicPartition key() {
      return new TopicPartition("offsets", 0);
    }

    @Override
    public void run() {
      work.run();
    }

    @Override
    public void complete(Throwable cause) {
      failure.complete(cause);
    }

    @Override
    public long createdTimeMs() {
      return 0;
    }
  }
}
