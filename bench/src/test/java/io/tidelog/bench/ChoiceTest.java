package io.tidelog.bench;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.bench.engine.Operation;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import java.util.List;
import org.junit.jupiter.api.Test;

class ChoiceTest {
  @Test
  void the_whole_table_has_the_engine_and_all_loads_with_a_target() {
    Choice all = Choice.of(List.of(), Plan.FULL);

    assertThat(all.operations())
        .extracting(Operation::name)
        .containsExactly("lookup-random", "lookup-tail", "lookup-time");
    assertThat(all.ofLife())
        .extracting(Load::name)
        .containsExactly("start", "idle", "restart", "crash");
    assertThat(all.ofRequests())
        .extracting(Load::name)
        .hasSize(38)
        .contains("large-requests", "small-raw", "small-rdkafka-consume-lz4")
        .startsWith("produce-1k")
        .endsWith("delete-records");
  }

  @Test
  void sizes_has_the_footprint_and_the_largest_steps() {
    Choice sizes = Choice.of(List.of("sizes"), Plan.FULL);

    assertThat(sizes.operations()).isEmpty();
    assertThat(sizes.ofLife()).extracting(Load::name).containsExactly("footprint");
    assertThat(sizes.ofRequests())
        .extracting(Load::name)
        .contains("connections-5000")
        .endsWith("partitions-10000");
  }

  @Test
  void names_choose_nothing_else() {
    Choice some = Choice.of(List.of("validate-lz4", "start"), Plan.FULL);

    assertThat(some.operations()).extracting(Operation::name).containsExactly("validate-lz4");
    assertThat(some.ofLife()).extracting(Load::name).containsExactly("start");
    assertThat(some.ofRequests()).isEmpty();
  }
}
