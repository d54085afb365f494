package io.tidelog.cluster.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.metadata.MetadataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.EndQuorumEpochRequestData;
import org.apache.kafka.common.message.EndQuorumEpochResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.VoteRequestData;
import org.apache.kafka.common.message.VoteResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.VoteRequest;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The guard of node 1. */
class VoteGuardTest {
  private static final Set<Integer> OF_THREE = Set.of(2, 3);
  private static final LeaderAndEpoch KNOWN = new LeaderAndEpoch(OptionalInt.empty(), 2);

  @TempDir Path root;

  private VoteGuard start(Set<Integer> others, boolean isEmpty) throws IOException {
    return new VoteGuard("id", 1, others, MetadataDirectory.in(new NioDisk(), root), isEmpty);
  }

  private static VoteRequestData candidacy(int id, int lastEpoch, long endOffset) {
    return VoteRequest.singletonRequest(
        Topic.CLUSTER_METADATA_TOPIC_PARTITION, "id", lastEpoch, id, lastEpoch, endOffset, true);
  }

  private static boolean votesFor(VoteGuard guard, int id, int lastEpoch, long endOffset) {
    return guard.rejection(candidacy(id, lastEpoch, endOffset)).isEmpty();
  }

  private static boolean countsVoteForItself(VoteGuard guard, int lastEpoch, long endOffset) {
    VoteResponseData.PartitionData vote = new VoteResponseData.PartitionData().setVoteGranted(true);
    guard.received(
        candidacy(1, lastEpoch, endOffset),
        new VoteResponseData()
            .setTopics(List.of(new VoteResponseData.TopicData().setPartitions(List.of(vote)))),
        KNOWN);
    return vote.voteGranted();
  }

  private static FetchRequestData fetch(int epoch, long offset) {
    FetchRequestData.FetchPartition partition =
        new FetchRequestData.FetchPartition().setCurrentLeaderEpoch(epoch).setFetchOffset(offset);
    return new FetchRequestData()
        .setTopics(List.of(new FetchRequestData.FetchTopic().setPartitions(List.of(partition))));
  }

  private static void respond(
      VoteGuard guard, int epoch, FetchResponseData.PartitionData partition) {
    guard.received(
        fetch(epoch, 0),
        new FetchResponseData()
            .setResponses(
                List.of(
                    new FetchResponseData.FetchableTopicResponse()
                        .setPartitions(List.of(partition)))),
        KNOWN);
  }

  private static FetchResponseData.PartitionData committed(long highWatermark) {
    return new FetchResponseData.PartitionData().setHighWatermark(highWatermark);
  }

  @Test
  void it_supports_only_the_most_complete_log_and_only_when_all_voters_have_reported()
      throws IOException {
    VoteGuard guard = start(OF_THREE, true);

    assertThat(votesFor(guard, 2, 1, 90)).isFalse();
    assertThat(guard.whyNotVoting().orElseThrow()).contains("voters [3]");
    assertThat(votesFor(guard, 3, 2, 50)).isTrue();
    assertThat(votesFor(guard, 2, 1, 90)).isFalse();
    assertThat(countsVoteForItself(guard, 2, 49)).isFalse();
  }

  @Test
  void two_empty_voters_do_not_outvote_one_that_has_seen_an_election() throws IOException {
    VoteGuard guard = start(OF_THREE, true);
    guard.sawElection();

    assertThat(votesFor(guard, 2, 0, 0)).isFalse();
    assertThat(countsVoteForItself(guard, 0, 0)).isFalse();
    assertThat(votesFor(guard, 3, 1, 10)).isTrue();
  }

  @Test
  void the_raft_client_does_not_hear_that_this_node_was_the_leader() throws IOException {
    FetchResponseData.PartitionData response =
        committed(-1).setErrorCode(Errors.FENCED_LEADER_EPOCH.code());
    response.currentLeader().setLeaderId(1).setLeaderEpoch(3);

    respond(start(OF_THREE, true), 0, response);

    assertThat(response.currentLeader().leaderId()).isEqualTo(-1);
    assertThat(response.currentLeader().leaderEpoch()).isEqualTo(3);
  }

  /** The leader that the Raft client hears of, when another voter names node 1. */
  private static int leaderHeard(VoteGuard guard, int epoch, LeaderAndEpoch known) {
    EndQuorumEpochResponseData.PartitionData named =
        new EndQuorumEpochResponseData.PartitionData().setLeaderId(1).setLeaderEpoch(epoch);
    EndQuorumEpochResponseData.TopicData topic =
        new EndQuorumEpochResponseData.TopicData().setPartitions(List.of(named));
    guard.received(
        new EndQuorumEpochRequestData(),
        new EndQuorumEpochResponseData().setTopics(List.of(topic)),
        known);
    return named.leaderId();
  }

  @ParameterizedTest
  @ValueSource(ints = {2, 3})
  void a_voter_that_has_forgotten_its_leadership_votes_like_an_empty_one(int epoch)
      throws IOException {
    Files.createDirectory(root.resolve("__cluster_metadata-0"));
    VoteGuard guard = start(OF_THREE, false);
    assertThat(leaderHeard(guard, 1, KNOWN)).isOne();
    assertThat(leaderHeard(guard, 2, new LeaderAndEpoch(OptionalInt.of(1), 2))).isOne();
    assertThat(votesFor(guard, 2, 1, 90)).isTrue();

    assertThat(leaderHeard(guard, epoch, KNOWN)).isEqualTo(-1);
    guard.persist(false);

    assertThat(votesFor(guard, 2, 1, 90)).isFalse();
    assertThat(votesFor(start(OF_THREE, false), 2, 1, 90)).as("after a restart").isFalse();
  }

  @Test
  void in_a_dynamic_quorum_it_votes_only_when_it_has_caught_up() throws IOException {
    VoteGuard guard = start(Set.of(), true);

    assertThat(votesFor(guard, 2, 0, 0)).isFalse();
    assertThat(votesFor(guard, 3, 4, 100)).isFalse();
    respond(guard, 4, committed(100));
    guard.sending(fetch(4, 100));
    assertThat(votesFor(guard, 3, 4, 100)).isTrue();
  }

  @Test
  void a_quorum_is_new_when_a_majority_is_empty() throws IOException {
    VoteGuard guard = start(Set.of(2, 3, 4, 5), true);

    assertThat(countsVoteForItself(guard, 0, 0)).isTrue();
    assertThat(votesFor(guard, 2, 0, 0)).isTrue();
    assertThat(guard.isGuarding()).isTrue();
    assertThat(votesFor(guard, 3, 0, 0)).isTrue();
    assertThat(votesFor(guard, 2, 1, 1)).as("the first leader, again").isTrue();
  }

  @Test
  void the_guard_survives_restarts_until_the_log_has_reached_a_high_watermark() throws IOException {
    VoteGuard first = start(OF_THREE, true);
    respond(first, 4, committed(100));
    first.sending(fetch(4, 99));
    first.persist(false);

    VoteGuard second = start(OF_THREE, false);
    assertThat(countsVoteForItself(second, 4, 99)).isFalse();
    respond(second, 4, committed(100));
    respond(second, 4, committed(200));
    second.sending(fetch(4, 100));
    second.persist(false);

    assertThat(votesFor(start(OF_THREE, false), 2, 4, 100)).isTrue();
  }

  @Test
  void only_a_log_that_matches_the_current_leader_has_caught_up() throws IOException {
    VoteGuard guard = start(OF_THREE, true);

    respond(guard, 4, committed(-1));
    guard.sending(fetch(4, 100));
    respond(guard, 4, committed(100));
    respond(
        guard,
        5,
        committed(100).setDivergingEpoch(new FetchResponseData.EpochEndOffset().setEpoch(3)));
    guard.sending(fetch(5, 100));

    assertThat(guard.isGuarding()).isTrue();
  }
}
