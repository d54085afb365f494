package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.DiskCall;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the syncs of whole brokers whose journals have the default settings. */
@Tag("simulated")
class SharedSyncCostTest {
  /** In each of the two data directories. */
  private static final int PARTITIONS = 2 * 100;

  private static final Scenario.TopicPlan TOPIC =
      Scenario.topic("keyed", 100, PARTITIONS, Map.of());

  private final Simulation sim =
      new Simulation(
          new Scenario(
              1,
              3,
              true,
              1 << 20,
              false,
              false,
              -1,
              0,
              Set.of(),
              Set.of(Scenario.Extra.DEFAULT_INTERVALS)),
          Flaw.NONE);

  /** By broker and data directory. */
  private final Map<String, List<Path>> synced = new TreeMap<>();

  @Test
  void a_request_to_100_partitions_takes_one_sync_on_the_leader_and_on_each_follower() {
    sim.run(() -> {
      sim.controller.create(TOPIC, Collections.nCopies(PARTITIONS, List.of(1, 2, 3)));
      IntStream.range(0, PARTITIONS)
          .forEach(index -> sim.partitions.add(new History(sim, TOPIC, index)));
      sim.await(
          "the replicas",
          () -> sim.machines.stream().allMatch(each -> each.replicas().size() > PARTITIONS));
      pass(2000);
      for (int i = 0; i < 4; i++) { // A journal starts when small flushes are frequent.
        produceToAll();
      }
      sim.machines.forEach(this::watch);

      produceToAll();

      assertThat(synced).hasSize(3 * NodeDisks.DATA.size());
      assertThat(synced)
          .allSatisfy((_, files) ->
              assertThat(files).singleElement().asString().endsWith("sync-journal.a"));
    });
  }

  private void watch(Machine machine) {
    for (Path directory : NodeDisks.DATA) {
      machine
          .disks
          .of(directory)
          .failWhen(call -> {
            if (call.kind() == DiskCall.Kind.SYNC || call.kind() == DiskCall.Kind.SYNC_DIRECTORY) {
              synced
                  .computeIfAbsent(machine.id + ":" + directory, _ -> new ArrayList<>())
                  .add(call.path());
            }
            return false;
          });
    }
  }

  private void produceToAll() {
    SimpleRecord record = new SimpleRecord(sim.events.clock.millis(), new byte[1], new byte[10]);
    List<PartitionProduceData> partitions =
        IntStream.range(0, PARTITIONS)
            .mapToObj(index ->
                new PartitionProduceData()
                    .setIndex(index)
                    .setRecords(MemoryRecords.withRecords(Compression.NONE, record)))
            .toList();
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(5000);
    request
        .topicData()
        .add(new TopicProduceData().setName(TOPIC.name()).setPartitionData(partitions));
    CompletableFuture<AbstractResponse> response =
        sim.network.send(null, 1, request, (short) 12, 5000).response;
    sim.await("the response", response::isDone);
    assertThat(response.join().errorCounts()).containsOnlyKeys(Errors.NONE);
    pass(100);
  }

  private void pass(long ms) {
    long untilMs = sim.events.nowMs() + ms;
    sim.events.after(ms, () -> {});
    sim.await("some time", () -> sim.events.nowMs() >= untilMs);
  }
}
