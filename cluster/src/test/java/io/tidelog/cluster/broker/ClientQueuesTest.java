package io.tidelog.cluster.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

class ClientQueuesTest {
  private final ClientQueues queues = new ClientQueues();
  private final List<String> started = new ArrayList<>();
  private final List<CompletableFuture<String>> results = new ArrayList<>();
  private final CompletableFuture<String> response = new CompletableFuture<>();

  private void submit(String client, int count) {
    for (int i = 0; i < count; i++) {
      String name = client + i;
      results.add(
          queues.submit(
              client,
              () -> {
                started.add(name);
                return response;
              }));
    }
  }

  @Test
  void a_call_waits_only_for_those_of_its_own_client_even_if_they_fail() {
    submit("guest", 3);
    submit("admin", 1);
    assertThat(started).containsExactly("guest0", "admin0");

    response.completeExceptionally(new TimeoutException());

    assertThat(started).containsExactly("guest0", "admin0", "guest1", "guest2");
    assertThat(results).allMatch(CompletableFuture::isCompletedExceptionally);
  }

  @Test
  void a_client_that_has_filled_its_queue_leaves_room_for_others() {
    submit("guest", 1 + ClientQueues.MAX_WAITING / 2);
    assertThatThrownBy(() -> submit("guest", 1)).isInstanceOf(TimeoutException.class);
    submit("admin", 100);

    response.complete("done");
    submit("guest", ClientQueues.MAX_WAITING);

    assertThat(results).allMatch(result -> result.getNow("").equals("done"));
  }
}
