package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.WatchedSyncs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Subtopology;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData.Topology;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatResponse;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.ListGroupsResponse;
import org.apache.kafka.common.requests.OffsetCommitRequest;
import org.apache.kafka.common.requests.OffsetCommitResponse;
import org.apache.kafka.common.requests.ShareGroupHeartbeatRequest;
import org.apache.kafka.common.requests.ShareGroupHeartbeatResponse;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatRequest;
import org.apache.kafka.common.requests.StreamsGroupHeartbeatResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Members whose partition of {@code __consumer_offsets} waits for another group's sync. */
class StalledGroupsTest {
  enum Protocol {
    CLASSIC,
    CONSUMER,
    SHARE,
    STREAMS
  }

  private final AtomicReference<Runnable> duringSync = new AtomicReference<>();
  private GroupServer server;
  private Topic topic;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    server =
        GroupServer.startOn(
            new WatchedSyncs(new NioDisk(), this::beforeSync),
            directory,
            Map.of(
                "tidelog.durability", "fsync",
                "offsets.topic.num.partitions", "1",
                "group.streams.initial.rebalance.delay.ms", "0"));
    topic = server.createTopic("topic", 1);
  }

  private void beforeSync(Path file) {
    if (file.toString().matches(".*__consumer_offsets-0.\\d+\\.log")) {
      Optional.ofNullable(duringSync.getAndSet(null)).ifPresent(Runnable::run);
    }
  }

  @AfterEach
  void stop() throws IOException {
    server.close();
  }

  @ParameterizedTest
  @EnumSource
  void a_silent_member_outlasts_a_stall_and_expires_soon_after_it(Protocol protocol) {
    Supplier<Errors> live = join(protocol, "live");
    Supplier<Errors> dead = join(protocol, "dead");
    inStall(() -> pass(120));

    pass(8);
    assertThat(live.get()).isEqualTo(Errors.NONE);
    pass(9);
    assertThat(dead.get()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
    assertThat(live.get()).isEqualTo(Errors.NONE);
  }

  @Test
  void a_classic_heartbeat_gets_its_response_during_a_stall() {
    ClassicMember member = ClassicMember.of(server, "live").joinAlone();
    inStall(() -> {
      assertThat(member.heartbeat()).isEqualTo(Errors.NONE);
      member.generation++;
      assertThat(member.heartbeat()).isEqualTo(Errors.ILLEGAL_GENERATION);
    });
  }

  @Test
  void a_dead_member_expires_although_every_sync_takes_seconds() {
    Supplier<Errors> dead = join(Protocol.CLASSIC, "dead");
    for (int sync = 0; sync < 20; sync++) {
      inStall(() -> pass(3));
    }
    assertThat(dead.get()).isEqualTo(Errors.UNKNOWN_MEMBER_ID);
  }

  /** The test's thread runs the syncs of this server, so it takes the steps from inside one. */
  private void inStall(Runnable steps) {
    CompletableFuture<Void> reached = new CompletableFuture<>();
    CompletableFuture<Void> done = reached.thenRun(steps);
    duringSync.set(() -> reached.complete(null));
    var commit = Offsets.of(server, "other").asNobody(topic, 0, 1);
    CompletableFuture<?> _ =
        server.send(
            OffsetCommitRequest.Builder.forTopicNames(commit).build((short) 9),
            OffsetCommitResponse.class);
    server.join(done);
    assertThat(Offsets.of(server, "other").commit(topic, 0, 2)).isEqualTo(Errors.NONE);
  }

  /** A listing follows the events of the timers that have come due. */
  private void pass(int seconds) {
    for (int tick = 0; tick < 4 * seconds; tick++) {
      server.time.advanceMs(250);
      server.ask(
          new ListGroupsRequest.Builder(new ListGroupsRequestData()).build(),
          ListGroupsResponse.class);
    }
  }

  /** Returns the heartbeat of a new member. */
  private Supplier<Errors> join(Protocol protocol, String group) {
    return switch (protocol) {
      case CLASSIC -> ClassicMember.of(server, group).joinAlone()::heartbeat;
      case CONSUMER -> {
        var beat = new ConsumerGroupHeartbeatRequestData().setGroupId(group).setMemberId("member");
        var joining =
            beat.duplicate()
                .setRebalanceTimeoutMs(300_000)
                .setSubscribedTopicNames(List.of("topic"))
                .setTopicPartitions(List.of());
        beat.setMemberEpoch(ask(joining).data().memberEpoch());
        yield () -> {
          var response = ask(beat).data();
          beat.setMemberEpoch(response.memberEpoch());
          return Errors.forCode(response.errorCode());
        };
      }
      case SHARE -> {
        var beat = new ShareGroupHeartbeatRequestData().setGroupId(group).setMemberId("member");
        var joining = beat.duplicate().setSubscribedTopicNames(List.of("missing"));
        beat.setMemberEpoch(ask(joining).data().memberEpoch());
        yield () -> {
          var response = ask(beat).data();
          beat.setMemberEpoch(response.memberEpoch());
          return Errors.forCode(response.errorCode());
        };
      }
      case STREAMS -> {
        var beat =
            new StreamsGroupHeartbeatRequestData()
                .setGroupId(group)
                .setMemberId("member")
                .setActiveTasks(List.of())
                .setStandbyTasks(List.of())
                .setWarmupTasks(List.of());
        var reading = new Subtopology().setSubtopologyId("0").setSourceTopics(List.of("topic"));
        var joining =
            beat.duplicate()
                .setProcessId("process")
                .setRebalanceTimeoutMs(300_000)
                .setTopology(new Topology().setSubtopologies(List.of(reading)));
        beat.setMemberEpoch(ask(joining).data().memberEpoch());
        yield () -> {
          var response = ask(beat).data();
          beat.setMemberEpoch(response.memberEpoch());
          return Errors.forCode(response.errorCode());
        };
      }
    };
  }

  private ConsumerGroupHeartbeatResponse ask(ConsumerGroupHeartbeatRequestData beat) {
    return server.ask(
        new ConsumerGroupHeartbeatRequest.Builder(beat).build(),
        ConsumerGroupHeartbeatResponse.class);
  }

  private ShareGroupHeartbeatResponse ask(ShareGroupHeartbeatRequestData beat) {
    return server.ask(
        new ShareGroupHeartbeatRequest.Builder(beat).build(), ShareGroupHeartbeatResponse.class);
  }

  private StreamsGroupHeartbeatResponse ask(StreamsGroupHeartbeatRequestData beat) {
    return server.ask(
        new StreamsGroupHeartbeatRequest.Builder(beat).build((short) 0),
        StreamsGroupHeartbeatResponse.class);
  }
}
