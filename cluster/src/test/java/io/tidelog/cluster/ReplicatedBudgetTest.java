package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Counts what one record with three replicas costs the leader's event loops and the two followers'
 * fetchers, beside 100 idle partitions. The cheapest of several rounds counts, because the nodes'
 * other work only adds to a round. See decision 0090.
 */
class ReplicatedBudgetTest {
  /**
   * The leader reads the produce request and two fetches, appends, reads the batch for each
   * follower, and sends three responses. Its two loops wake each other once, which is a write and a
   * read each. They sleep after each of these five events.
   */
  private static final Cost LEADER = new Cost(13, 5, 11_600);

  /** Each reads a response, appends, sends a fetch, and sleeps once. */
  private static final Cost FOLLOWERS = new Cost(6, 2, 4_400);

  /** Rounds end once the budgets are met. On busy processors that takes many of them. */
  private static final int MAX_ROUNDS = 100;

  private static final int RECORDS = 8;

  private record Cost(long readsAndWrites, long wakeUps, long bytes) {
    Cost since(Cost before) {
      return new Cost(
          Math.round((double) (readsAndWrites - before.readsAndWrites) / RECORDS),
          Math.round((double) (wakeUps - before.wakeUps) / RECORDS),
          (bytes - before.bytes) / RECORDS);
    }

    boolean isMetIn(List<Cost> rounds) {
      return rounds.stream().anyMatch(round -> round.readsAndWrites <= readsAndWrites)
          && rounds.stream().anyMatch(round -> round.wakeUps <= wakeUps)
          && rounds.stream().anyMatch(round -> round.bytes <= bytes);
    }
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void a_replicated_produce_stays_within_its_budgets(@TempDir Path root) throws Exception {
    Map<String, String> settings =
        Map.of(
            "num.network.threads",
            "1",
            "replica.fetch.wait.max.ms",
            "20000",
            "inter.broker.listener.name",
            "INTERNAL",
            "listener.security.protocol.map",
            "INTERNAL:PLAINTEXT,PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT");
    try (TestCluster cluster = new TestCluster(root, 1, settings)) {
      for (int id = 1; id <= 3; id++) {
        Map<String, String> own = cluster.settingsOf(id);
        own.merge("listeners", ",INTERNAL://" + cluster.address(10 + id), String::concat);
        cluster.start(id, own);
      }
      Map<Integer, List<Integer>> replicas = new HashMap<>();
      for (int index = 0; index <= 100; index++) {
        replicas.put(index, List.of(2, 3, 1));
      }
      Uuid topic =
          cluster.admin().createTopics(List.of(new NewTopic("t", replicas))).topicId("t").get();
      try (RawClient client = RawClient.connect(cluster.address(2))) {
        Awaitility.await().pollInSameThread().until(() -> produce(client, topic));
        List<Cost> ofLeader = new ArrayList<>();
        List<Cost> ofFollowers = new ArrayList<>();
        ThreadCounters loops = new ThreadCounters(name -> name.startsWith("tidelog-loop-"));
        ThreadCounters fetchers = new ThreadCounters(name -> name.contains("-fetcher-2-"));
        assertThat(fetchers.threads()).isEqualTo(2);
        while (ofLeader.size() < MAX_ROUNDS
            && !(LEADER.isMetIn(ofLeader) && FOLLOWERS.isMetIn(ofFollowers))) {
          Cost leaderBefore = usedBy(loops);
          Cost followersBefore = usedBy(fetchers);
          for (int i = 0; i < RECORDS; i++) {
            assertThat(produce(client, topic)).isTrue();
            // Longer than a short timer, so that a round of its own for the high watermark counts.
            Awaitility.await().pollDelay(Duration.ofMillis(5)).until(() -> true);
          }
          ofLeader.add(usedBy(loops).since(leaderBefore));
          ofFollowers.add(usedBy(fetchers).since(followersBefore));
        }
        System.out.println("leader: " + ofLeader + "\nfollowers: " + ofFollowers);
        requireWithin("the leader", LEADER, ofLeader);
        requireWithin("the followers", FOLLOWERS, ofFollowers);
      }
    }
  }

  private static void requireWithin(String who, Cost budget, List<Cost> rounds) {
    assertThat(rounds.stream().mapToLong(Cost::readsAndWrites).min().orElseThrow())
        .as("reads and writes of " + who)
        .isBetween(1L, budget.readsAndWrites);
    assertThat(rounds.stream().mapToLong(Cost::wakeUps).min().orElseThrow())
        .as("wake-ups of " + who)
        .isBetween(1L, budget.wakeUps);
    assertThat(rounds.stream().mapToLong(Cost::bytes).min().orElseThrow())
        .as("allocated bytes of " + who)
        .isBetween(1L, budget.bytes);
  }

  private static boolean produce(RawClient client, Uuid topic) throws IOException {
    MemoryRecords batch =
        MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(System.currentTimeMillis(), new byte[1024]));
    ProduceRequestData data = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    data.topicData()
        .add(
            new TopicProduceData()
                .setTopicId(topic)
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    return client.call(data).errorCounts().keySet().equals(Set.of(Errors.NONE));
  }

  private static Cost usedBy(ThreadCounters threads) throws IOException {
    return new Cost(threads.readsAndWrites(), threads.wakeUps(), threads.allocatedBytes());
  }
}
