package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.Property;
import io.tidelog.testkit.Sample;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Whatever is done to a log, in any order, it stays what its model says: for readers at any offset
 * and of either isolation, for searches by time, for producers, and after every stop and power cut.
 * {@code ./dev fuzz ops} looks longer.
 */
@Tag("simulated")
class LogOperationsPropertyTest {
  private static final int RUNS = Sample.isLongRun() ? 2400 : 150;
  private static final int OPERATIONS = 80;

  @ParameterizedTest
  @ValueSource(strings = {"page-cache", "fsync"})
  void a_log_is_what_its_model_says_whatever_is_done_to_it(String durability) {
    property("a log with " + durability + " durability is what its model says")
        .holds(operations ->
            live(operations, LogAndModel.start(durability, CommittedReader.honest())));
  }

  @Test
  void a_log_serves_its_models_records_whatever_is_done_during_a_read_ahead() {
    Set<LogOp.What> overlapped = EnumSet.noneOf(LogOp.What.class);
    property("a read-ahead changes no record")
        .holds(operations -> {
          LogAndModel both = LogAndModel.start("page-cache", CommittedReader.honest());
          live(operations, both, new LogCatchUp(both, overlapped)::around);
        });

    if (System.getProperty("tidelog.seed") == null) { // One list need not reach them all.
      assertThat(overlapped)
          .contains(LogOp.What.COMPACT, LogOp.What.MOVE, LogOp.What.TRUNCATE, LogOp.What.RETAIN);
    }
  }

  @Test
  void canary_a_disk_that_loses_a_byte_of_what_was_synced_is_found_out() {
    isFoundOut(operations -> {
      LogAndModel both = LogAndModel.start("fsync", CommittedReader.honest());
      both.loseBytesInCrashes();
      live(operations, both);
    });
  }

  @Test
  void canary_a_compaction_that_loses_a_record_is_found_out() {
    isFoundOut(operations -> {
      LogAndModel both = LogAndModel.start("page-cache", CommittedReader.honest());
      both.loseBatchesInCompaction();
      live(operations, both);
    });
  }

  @Test
  void canary_a_batch_that_is_lost_though_no_harm_touched_it_is_found_out() {
    isFoundOut(operations -> {
      LogAndModel both = LogAndModel.start("page-cache", CommittedReader.honest());
      both.harm().touchMoreThanIsSaid();
      live(operations, both);
    });
  }

  @Test
  void canary_a_client_that_does_not_pass_over_aborted_records_is_found_out() {
    isFoundOut(
        operations -> live(operations, LogAndModel.start("page-cache", CommittedReader.deaf())));
  }

  private static Property<LogOp> property(String claim) {
    return Property.<LogOp>named(claim).runs(RUNS).operations(OPERATIONS, LogOp::random);
  }

  private static void isFoundOut(Property.Claim<LogOp> falseClaim) {
    assertThatThrownBy(() -> property("this does not hold").holds(falseClaim))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining("does not hold")
        .hasMessageContaining("-Dtidelog.seed=");
  }

  private static void live(List<LogOp> operations, LogAndModel both) throws Exception {
    live(operations, both, operation -> operation.doTo(both));
  }

  private interface Step {
    void run(LogOp operation) throws Exception;
  }

  private static void live(List<LogOp> operations, LogAndModel both, Step step) throws Exception {
    for (LogOp operation : operations) {
      step.run(operation);
      if (both.isTorn()) {
        both.close();
        return;
      }
      both.reading().offsetsAgree();
    }
    both.reading().allAgrees();
    both.stop();
  }
}
