package io.tidelog.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import org.apache.kafka.common.requests.WriteTxnMarkersResponse;
import org.junit.jupiter.api.Test;

class LeaderRequestsTest {
  private static final TopicPartition A = new TopicPartition("topic", 0);
  private static final TopicPartition B = new TopicPartition("topic", 1);

  private record Sent(
      int brokerId, WriteTxnMarkersRequest request, CompletableFuture<AbstractResponse> response) {

    void respond(Errors error) {
      Map<Long, Map<TopicPartition, Errors>> errors = new HashMap<>();
      for (TxnMarkerEntry entry : request.markers()) {
        errors.put(entry.producerId(), new HashMap<>());
        entry
            .partitions()
            .forEach(partition -> errors.get(entry.producerId()).put(partition, error));
      }
      response.complete(new WriteTxnMarkersResponse(errors));
    }

    List<Long> producers() {
      return request.markers().stream().map(TxnMarkerEntry::producerId).toList();
    }
  }

  private final Map<TopicPartition, Integer> leaders = new HashMap<>(Map.of(A, 2, B, 2));
  private final List<Sent> sent = new ArrayList<>();
  private final LeaderRequests<EndTransactionMarker> markers =
      new LeaderRequests<>(
          new MarkerRequests(),
          leaders::get,
          (id, request) -> {
            CompletableFuture<AbstractResponse> response = new CompletableFuture<>();
            sent.add(new Sent(id, (WriteTxnMarkersRequest) request.build(), response));
            return response;
          });

  private static EndTransactionMarker marker(long producer, int epoch, TransactionProtocol as) {
    return new EndTransactionMarker(producer, (short) epoch, 7, Outcome.COMMIT, as);
  }

  private CompletableFuture<Void> send(long producer, int epoch, TopicPartition partition) {
    return markers
        .send(marker(producer, epoch, TransactionProtocol.V2), List.of(partition))
        .get(partition);
  }

  private static Errors errorOf(CompletableFuture<Void> result) {
    assertThat(result).isDone();
    return result.handle((done, e) -> e == null ? Errors.NONE : Errors.forException(e)).join();
  }

  @Test
  void the_partitions_of_one_leader_share_an_entry_with_the_coordinator_epoch_and_version() {
    var results = markers.send(marker(1, 3, TransactionProtocol.V2), List.of(A, B));
    assertThat(sent).hasSize(1);
    TxnMarkerEntry entry = sent.get(0).request.markers().get(0);
    assertThat(entry.partitions()).containsExactlyInAnyOrder(A, B);
    assertThat(entry.coordinatorEpoch()).isEqualTo(7);
    assertThat(entry.transactionVersion()).isEqualTo((short) 2);
    assertThat(results.get(A)).isNotDone();
    sent.get(0).respond(Errors.NONE);
    assertThat(errorOf(results.get(A))).isEqualTo(Errors.NONE);
    assertThat(errorOf(results.get(B))).isEqualTo(Errors.NONE);
  }

  @Test
  void waiting_calls_share_the_next_request_but_a_producer_has_one_entry_in_it() {
    send(1, 0, A);
    send(2, 0, A);
    send(2, 1, B);
    send(3, 0, B);
    send(4, 0, B).cancel(false);
    assertThat(sent).hasSize(1);
    sent.get(0).respond(Errors.NONE);
    assertThat(sent.get(1).producers()).containsExactly(2L, 3L);
    sent.get(1).respond(Errors.NONE);
    assertThat(sent.get(2).producers()).containsExactly(2L);
  }

  @Test
  void a_partition_that_another_broker_does_not_know_is_not_taken_for_deleted() {
    CompletableFuture<Void> result = send(1, 0, A);
    sent.get(0).respond(Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(errorOf(result)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
  }

  @Test
  void a_failed_request_fails_its_calls_and_does_not_block_the_next() {
    CompletableFuture<Void> first = send(1, 0, A);
    CompletableFuture<Void> second = send(2, 0, A);
    sent.get(0).response.completeExceptionally(new TimeoutException("No response."));
    assertThat(errorOf(first)).isEqualTo(Errors.NETWORK_EXCEPTION);
    sent.get(1).respond(Errors.TRANSACTION_COORDINATOR_FENCED);
    assertThat(errorOf(second)).isEqualTo(Errors.TRANSACTION_COORDINATOR_FENCED);
  }

  @Test
  void calls_stop_waiting_for_a_broker_that_has_lost_the_partition() {
    CompletableFuture<Void> inFlight = send(1, 0, A);
    CompletableFuture<Void> queued = send(2, 0, A);
    CompletableFuture<Void> stays = send(3, 0, B);
    leaders.put(A, 3);
    markers.leadersChanged();
    assertThat(errorOf(inFlight)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(errorOf(queued)).isEqualTo(Errors.NOT_LEADER_OR_FOLLOWER);
    assertThat(stays).isNotDone();
    send(1, 0, A);
    assertThat(sent.get(1).brokerId).isEqualTo(3);
  }

  @Test
  void a_marker_without_an_epoch_bump_is_not_given_up_while_it_may_still_arrive() {
    var results = markers.send(marker(1, 0, TransactionProtocol.V1), List.of(A));
    leaders.put(A, 3);
    markers.leadersChanged();
    assertThat(results.get(A)).isNotDone();
  }
}
