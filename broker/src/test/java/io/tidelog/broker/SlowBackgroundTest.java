package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.ClockTime;
import io.tidelog.coordinator.ClockTimer;
import io.tidelog.disk.Disk;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimDisk;
import java.time.InstantSource;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.server.util.timer.TimerTask;
import org.junit.jupiter.api.Test;

/** What goes on while slow work occupies every background thread. */
class SlowBackgroundTest {
  private final Scheduler scheduler = SimBroker.background();
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();

  private void hold() {
    held.complete(null);
    released.join();
  }

  @Test
  void fsync_producers_lookups_and_coordinator_timers_do_not_wait_for_delete_records()
      throws Exception {
    Disk disk =
        DiskCalls.observe(
            new SimDisk(1),
            (call, path, arguments) -> {
              if (call.equals("sync") && path.toString().contains("log-start-offset")) {
                hold();
              }
            });
    Surroundings around =
        new Surroundings(
            disk, InstantSource.system(), new SplittableRandom(1), scheduler, StoreEvents.SILENT);
    try (TestBroker broker =
            TestBroker.start(BrokerSettings.embedded(SimBroker.DIRECTORY), around);
        DataClient client = broker.dataClient();
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()));
        ClockTimer timer =
            new ClockTimer(new ClockTime(around.clock(), around.platform()), scheduler)) {
      try {
        Topic topic = broker.create("t", 1, Map.of("tidelog.durability", "fsync"));
        client.produce(topic, 0, Batches.sized(2, 1));
        Future<Void> deletion =
            admin
                .deleteRecords(Map.of(new TopicPartition("t", 0), RecordsToDelete.beforeOffset(1)))
                .all();
        TestBroker.await(held);

        assertThat(client.produce(topic, 0, Batches.sized(1, 1)).errorCode()).isZero();
        assertThat(client.listOffsets(topic, 0, 0).offset()).as("not deleted yet").isZero();
        CompletableFuture<Void> fired = new CompletableFuture<>();
        timer.add(
            new TimerTask(0) {
              @Override
              public void run() {
                fired.complete(null);
              }
            });
        TestBroker.await(fired);

        assertThat(deletion).isNotDone();
      } finally {
        released.complete(null);
      }
    }
  }

  @Test
  void a_silent_follower_leaves_the_isr() throws Exception {
    try (ScriptedCluster cluster =
        new ScriptedCluster(
            Map.of("replica.lag.time.max.ms", "100", "replica.fetch.wait.max.ms", "100"))) {
      cluster.stop();
      cluster.use(scheduler);
      cluster.start();
      try {
        scheduler.execute(this::hold);
        TestBroker.await(held);
        cluster.create("t", 1, 2);

        assertThat(cluster.nextProposal().isr()).containsExactly(1);
      } finally {
        released.complete(null);
      }
    }
  }
}
