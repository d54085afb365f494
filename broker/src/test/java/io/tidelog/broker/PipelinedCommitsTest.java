package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.WatchedSyncs;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.HeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.JoinGroupResponse;
import org.apache.kafka.common.requests.OffsetFetchResponse;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A member sends commits and heartbeats on one connection, and does not wait for responses. */
class PipelinedCommitsTest {
  private static final String TIMEOUT = "offsets.commit.timeout.ms";

  /** Any class but Kafka's own counts as a plugin, whose handlers leave the event loop. */
  public static final class Plugin extends StandardAuthorizer {}

  @TempDir Path directory;
  private final AtomicInteger syncs = new AtomicInteger();
  private volatile CompletableFuture<Void> released = CompletableFuture.completedFuture(null);
  private TestBroker broker;
  private RawClient client;
  private HeartbeatRequestData heartbeat;

  private void start(Map<String, String> extra) throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(directory)
            .with("tidelog.durability", "fsync")
            .with("offsets.topic.num.partitions", "1")
            .with("group.initial.rebalance.delay.ms", "0");
    for (var setting : extra.entrySet()) {
      settings = settings.with(setting.getKey(), setting.getValue());
    }
    broker = TestBroker.start(settings, new WatchedSyncs(new NioDisk(), this::beforeSync));
    broker.create("topic");
    client = broker.connect();
    await(this::joins);
  }

  /** The coordinator may still be loading. */
  private boolean joins() {
    var join =
        new JoinGroupRequestData()
            .setGroupId("group")
            .setProtocolType("test")
            .setSessionTimeoutMs(120_000)
            .setRebalanceTimeoutMs(120_000);
    join.protocols().add(new JoinGroupRequestProtocol().setName("any"));
    try {
      var joined = ((JoinGroupResponse) client.call(join, 3)).data();
      heartbeat =
          new HeartbeatRequestData()
              .setGroupId("group")
              .setMemberId(joined.memberId())
              .setGenerationId(joined.generationId());
      var sync =
          new SyncGroupRequestData()
              .setGroupId("group")
              .setMemberId(joined.memberId())
              .setGenerationId(joined.generationId());
      return client.errorOf(sync, 3) == Errors.NONE;
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  /** So many commits start the journal, which would acknowledge them if only the segment hung. */
  private void beforeSync(Path file) {
    if (file.toString().matches(".*(__consumer_offsets-0.\\d+\\.log|sync-journal\\.a)")) {
      syncs.incrementAndGet();
      released.join();
    } else if (file.toString().contains("sync-journal.")) {
      released.join();
    }
  }

  @AfterEach
  void stop() throws IOException {
    released.complete(null);
    client.close();
    broker.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commits_share_syncs_and_a_later_fetch_sees_the_last(boolean hasPlugin) throws IOException {
    start(
        Map.of(
            TIMEOUT,
            "120000",
            "authorizer.class.name",
            hasPlugin ? Plugin.class.getName() : "",
            "allow.everyone.if.no.acl.found",
            "true"));
    long before = written();
    syncs.set(0);
    released = new CompletableFuture<>();
    for (int offset = 1; offset <= 300; offset++) {
      client.send(commit(offset), 8);
      client.send(heartbeat, 4);
    }
    client.send(fetch(), 8);
    await(() -> written() == before + 300);
    assertThat(client.available()).as("responses before the sync").isZero();

    released.complete(null);
    for (int response = 0; response < 600; response++) {
      assertThat(client.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    }
    assertThat(fetchedOffset()).isEqualTo(300);
    assertThat(syncs.get()).isBetween(1, 2);
  }

  @Test
  void in_a_stall_the_heartbeat_passes_a_backlog_of_commits_that_are_not_kept() throws IOException {
    start(Map.of(TIMEOUT, "1500"));
    long before = written();
    released = new CompletableFuture<>();
    for (int round = 0; round < 3; round++) {
      for (int offset = 0; offset < 1_100; offset++) {
        client.send(commit(offset), 8);
      }
      client.send(heartbeat, 4);
      for (int response = 0; response < 1_100; response++) {
        assertThat(client.receive().errorCounts())
            .containsOnlyKeys(Errors.COORDINATOR_LOAD_IN_PROGRESS);
      }
      assertThat(client.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    }
    assertThat(written() - before).isBetween(2L, 1_100L);

    // A client that waits for each commit still gets the whole timeout, and Kafka's error.
    try (RawClient waiting = broker.connect()) {
      assertThat(waiting.errorOf(commit(1), 8)).isEqualTo(Errors.COORDINATOR_NOT_AVAILABLE);
      released.complete(null);
      assertThat(waiting.errorOf(commit(2), 8)).isEqualTo(Errors.NONE);
    }
    client.send(commit(5_000), 8);
    client.send(fetch(), 8);
    assertThat(client.receive().errorCounts()).containsOnlyKeys(Errors.NONE);
    assertThat(fetchedOffset()).isEqualTo(5_000);
  }

  private long written() {
    return broker.log(broker.topics().find("__consumer_offsets").orElseThrow(), 0).view().end();
  }

  private OffsetCommitRequestData commit(long offset) {
    var partition = new OffsetCommitRequestPartition().setCommittedOffset(offset);
    var topic = new OffsetCommitRequestTopic().setName("topic").setPartitions(List.of(partition));
    return new OffsetCommitRequestData()
        .setGroupId("group")
        .setMemberId(heartbeat.memberId())
        .setGenerationIdOrMemberEpoch(heartbeat.generationId())
        .setTopics(List.of(topic));
  }

  private static OffsetFetchRequestData fetch() {
    return new OffsetFetchRequestData()
        .setGroups(List.of(new OffsetFetchRequestGroup().setGroupId("group").setTopics(null)));
  }

  private long fetchedOffset() throws IOException {
    var group = ((OffsetFetchResponse) client.receive()).data().groups().getFirst();
    return group.topics().getFirst().partitions().getFirst().committedOffset();
  }
}
