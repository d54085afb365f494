package io.tidelog.coordinator;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.coordinator.LedPartitions.Led;
import io.tidelog.replica.Partition;
import io.tidelog.replica.SoleReplica;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ElectionsTest {
  private final List<String> calls = new ArrayList<>();
  private final List<Led> loads = new ArrayList<>();
  private final Elections elections = new Elections(new Coordinator());

  private void leadIn(int epoch) {
    elections.follow(List.of(new SoleReplica(0, 1, epoch, null)));
  }

  @Test
  void each_leader_epoch_is_loaded_once_and_unloaded_when_it_ends() {
    leadIn(1);
    loads.get(0).settled().complete(null);
    leadIn(1);
    leadIn(2);
    loads.get(1).settled().complete(null);
    elections.follow(List.of());
    assertThat(calls).containsExactly("lead in 1", "resign", "lead in 2", "resign");
  }

  @Test
  void the_next_load_waits_until_the_previous_one_has_settled() {
    leadIn(1);
    elections.follow(List.of());
    leadIn(3);
    leadIn(4);
    assertThat(calls).containsExactly("lead in 1");
    loads.get(0).settled().complete(null);
    assertThat(calls).containsExactly("lead in 1", "resign", "lead in 4");
  }

  @Test
  void a_failed_load_is_repeated_within_its_epoch_when_it_asks_for_that() {
    leadIn(1);
    loads.get(0).settled().complete(null);
    loads.get(0).needsReload().complete(null);
    loads.get(1).settled().complete(null);
    assertThat(calls).containsExactly("lead in 1", "resign", "lead in 1");
  }

  @Test
  void a_stopped_coordinator_gets_no_call() {
    leadIn(1);
    leadIn(2);
    elections.stop();
    loads.get(0).settled().complete(null);
    assertThat(calls).containsExactly("lead in 1");
  }

  private final class Coordinator implements LazyCoordinator.Hosted {
    @Override
    public Led lead(Partition partition) {
      calls.add("lead in " + partition.leaderEpoch());
      Led led = new Led(partition);
      loads.add(led);
      return led;
    }

    @Override
    public void resign(int partition) {
      calls.add("resign");
    }

    @Override
    public CompletableFuture<Void> settled() {
      throw new UnsupportedOperationException();
    }

    @Override
    public CompletableFuture<?> finish() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
