package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.activity.Activity;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.feature.NodeFeature;
import io.tidelog.lag.GroupWatch;
import io.tidelog.simulation.Scenario.Extra;
import io.tidelog.simulation.Scenario.TopicPlan;
import io.tidelog.storage.store.Surroundings;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.image.TopicImage;

/**
 * Runs the operations of the table of idle partitions, in a {@link ReadCountingLoader}. For a
 * number of idle partitions, it returns each operation's visits and their callers.
 */
public final class IdleCluster implements IntFunction<Map<String, Map.Entry<Long, String>>> {
  private static final int TOPIC_PARTITIONS = 4;
  private static final int REPEATS = 9;
  private static final long MINUTE_MS = 60_000;
  private static final long TIMEOUT_MS = 5000;

  /** Long enough for what follows a response, such as the followers' next fetches. */
  private static final long AFTERMATH_MS = 60;

  private final Simulation sim =
      new Simulation(
          new Scenario(
              1,
              3,
              false,
              1 << 20,
              false,
              false,
              -1,
              0,
              Set.of(),
              Set.of(Extra.DEFAULT_INTERVALS, Extra.SOLE_REPLICA, Extra.GROUP_OFFSETS)),
          Flaw.NONE);
  private final Map<String, Map.Entry<Long, String>> costs = new LinkedHashMap<>();
  private Walks walks = new Walks();
  private int sessionId;
  private int sessionEpoch;
  private long fetchOffset;
  private long changes;

  @Override
  public Map<String, Map.Entry<Long, String>> apply(int partitions) {
    sim.run(() -> {
      sim.machines.forEach(IdleCluster::watchGroups);
      createIdle(partitions);
      measureAll(sim.partitions.get(0), sim.partitions.get(1), sim.partitions.get(2));
    });
    return costs;
  }

  /** A broker starts this only if it opens sockets. */
  private static void watchGroups(Machine machine) {
    BrokerHooks.Components parts = machine.components;
    Surroundings around = parts.store().surroundings();
    Activity activity =
        new Activity(parts.node().cache(), around.platform()::nanoTime, 1 << 20, request -> false);
    NodeFeature.Host host =
        new NodeFeature.Host(parts.node(), parts.transactions(), parts.groups(), around);
    new GroupWatch(host, activity).start();
  }

  private void createIdle(int partitions) {
    List<List<Integer>> assignments = new ArrayList<>();
    for (int index = 0; index < partitions; index++) {
      assignments.add(IntStream.range(index, index + 3).mapToObj(id -> id % 3 + 1).toList());
      if (assignments.size() == TOPIC_PARTITIONS) {
        sim.controller.create(
            Scenario.topic("idle" + index, 100 + index, TOPIC_PARTITIONS, Map.of()), assignments);
        assignments.clear();
      }
    }
    sim.await(
        "the replicas",
        () ->
            sim.machines.stream()
                .allMatch(machine -> machine.components.store().partitions().size() > partitions));
    boolean[] isSettled = {false};
    sim.events.after(MINUTE_MS + TIMEOUT_MS, () -> isSettled[0] = true);
    while (!isSettled[0]) {
      sim.events.runNext();
    }
  }

  private void measureAll(History replicated, History sole, History offsets) {
    measure("an idle minute", 1, () -> pass(MINUTE_MS));
    measure("a produce to a single replica", REPEATS, () -> produce(sole));
    measure("a produce and its followers' fetches", REPEATS, () -> produce(replicated));
    openSession(sole);
    measure("a consumer's fetch in a session of all partitions", REPEATS, () -> fetchNext(sole));
    sim.await("the coordinator", () -> isSuccess(await(commit(offsets, replicated))));
    measure("an offset commit", REPEATS, () -> require(commit(offsets, replicated)));
    measure(
        "a minute with an offset commit every 5 s",
        1,
        () -> {
          for (long ms = 0; ms < MINUTE_MS; ms += TIMEOUT_MS) {
            require(commit(offsets, replicated));
            pass(TIMEOUT_MS);
          }
        });
    measure("a metadata change of no topic", REPEATS, this::changeQuota);
    measure("a change of one topic's config", REPEATS, () -> configure(replicated.topic));
  }

  private void measure(String operation, int repeats, Runnable work) {
    List<Walks> all = new ArrayList<>();
    while (all.size() < repeats) {
      walks = new Walks();
      all.add(walks);
      work.run();
      pass(AFTERMATH_MS);
    }
    walks = new Walks();
    all.sort(Comparator.comparingLong(Walks::visits));
    Walks median = all.get(repeats / 2);
    costs.put(operation, Map.entry(median.visits(), median.callers()));
  }

  private void changeQuota() {
    sim.controller.write(List.of(Tuning.quota().setValue(1e9 + (double) changes++)));
    pass(1000);
  }

  private void configure(TopicPlan topic) {
    sim.controller.configure(topic, "retention.bytes", Long.toString(1_000_000 + changes++));
    pass(1000);
  }

  private void produce(History partition) {
    SimpleRecord record = new SimpleRecord(sim.events.clock.millis(), new byte[1], new byte[10]);
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(1000);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(partition.topic.name())
                .setPartitionData(
                    List.of(
                        new PartitionProduceData()
                            .setRecords(MemoryRecords.withRecords(Compression.NONE, record)))));
    require(send(partition, request, 12));
  }

  /** The session has every partition of the leader of the busy one, except the other busy ones. */
  private void openSession(History busy) {
    int leader = sim.controller.state(busy).leader;
    fetchOffset = sim.machine(leader).log(busy).view().end();
    Stream<FetchTopic> idle =
        sim.controller.image().topics().topicsById().values().stream()
            .filter(topic -> topic.name().startsWith("idle"))
            .map(topic -> ledBy(leader, topic));
    FetchRequestData request =
        new FetchRequestData()
            .setSessionEpoch(sessionEpoch++)
            .setTopics(Stream.concat(Stream.of(position(busy)), idle).toList());
    sessionId = ((FetchResponseData) require(send(busy, request, 17)).data()).sessionId();
  }

  private static FetchTopic ledBy(int leader, TopicImage topic) {
    return new FetchTopic()
        .setTopicId(topic.id())
        .setPartitions(
            IntStream.range(0, TOPIC_PARTITIONS)
                .filter(index -> topic.partitions().get(index).leader == leader)
                .mapToObj(
                    index -> new FetchPartition().setPartition(index).setPartitionMaxBytes(1000))
                .toList());
  }

  private FetchTopic position(History partition) {
    return new FetchTopic()
        .setTopicId(partition.topic.id())
        .setPartitions(
            List.of(new FetchPartition().setFetchOffset(fetchOffset).setPartitionMaxBytes(1000)));
  }

  /** The fetch waits, and a record wakes it. */
  private void fetchNext(History busy) {
    FetchRequestData request =
        new FetchRequestData()
            .setSessionId(sessionId)
            .setSessionEpoch(sessionEpoch++)
            .setMinBytes(1)
            .setMaxWaitMs(500)
            .setTopics(List.of(position(busy)));
    CompletableFuture<AbstractResponse> waiting = send(busy, request, 17);
    pass(20);
    produce(busy);
    FetchResponseData response = (FetchResponseData) require(waiting).data();
    assertThat(response.responses().get(0).partitions().get(0).records().sizeInBytes())
        .isPositive();
    fetchOffset++;
  }

  private CompletableFuture<AbstractResponse> commit(History offsets, History consumed) {
    OffsetCommitRequestTopic topic =
        new OffsetCommitRequestTopic()
            .setName(consumed.topic.name())
            .setPartitions(List.of(new OffsetCommitRequestPartition().setCommittedOffset(1)));
    return send(
        offsets, new OffsetCommitRequestData().setGroupId("billing").setTopics(List.of(topic)), 9);
  }

  private CompletableFuture<AbstractResponse> send(History to, ApiMessage request, int version) {
    int leader = sim.controller.state(to).leader;
    return sim.network.send(null, leader, request, (short) version, TIMEOUT_MS).response;
  }

  private AbstractResponse require(CompletableFuture<AbstractResponse> pending) {
    AbstractResponse response = await(pending);
    assertThat(isSuccess(response)).as("%s", response).isTrue();
    return response;
  }

  private static boolean isSuccess(AbstractResponse response) {
    return response.errorCounts().keySet().equals(Set.of(Errors.NONE));
  }

  private AbstractResponse await(CompletableFuture<AbstractResponse> pending) {
    runUntil(pending::isDone);
    return pending.join();
  }

  private void pass(long ms) {
    boolean[] isOver = {false};
    sim.events.after(ms, () -> isOver[0] = true);
    runUntil(() -> isOver[0]);
  }

  private void runUntil(BooleanSupplier isDone) {
    while (!isDone.getAsBoolean()) {
      walks.count(sim.events::runNext);
    }
  }
}
