package io.tidelog.handler.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.limit.Limit;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RetriableException;
import org.junit.jupiter.api.Test;

class CallBudgetTest {
  private static final long MIB = 1 << 20;
  private static final String SETTING = "tidelog.max.request.memory.bytes";

  private final CallBudget budget =
      new CallBudget(
          new Limit("memory", SETTING, 8 * MIB, "", new Limit.Reporting(_ -> {}, () -> 0)));

  @Test
  void a_call_that_can_never_fit_is_told_not_to_try_again() {
    assertThatThrownBy(() -> budget.admit("bob", "a").add(12 * MIB + 1))
        .isInstanceOf(PolicyViolationException.class)
        .hasMessageContaining(SETTING);
  }

  @Test
  void a_client_at_its_limit_leaves_heap_for_the_others_and_for_its_small_calls() {
    CallBudget.Claim large = budget.admit("bob", "a");
    large.add(12 * MIB);

    assertThatThrownBy(() -> budget.admit("bob", "b").add(MIB))
        .isInstanceOf(RetriableException.class)
        .hasMessageContaining(SETTING);
    budget.admit("alice", "a").add(3 * MIB);
    budget.admit("bob", "b").add(1000);
    large.release();
    assertThatCode(() -> budget.admit("bob", "b").add(9 * MIB)).doesNotThrowAnyException();
  }

  @Test
  void calls_that_wait_keep_out_only_the_same_call_of_the_same_client() {
    CallBudget.Claim first = budget.admit("bob", "a");
    for (int i = 1; i < CallBudget.MAX_CALLS; i++) {
      budget.admit("bob", "a");
    }

    assertThatThrownBy(() -> budget.admit("bob", "a"))
        .isInstanceOf(RetriableException.class)
        .hasMessageContaining("128");
    budget.admit("bob", "b");
    budget.admit("alice", "a");
    first.release();
    assertThatCode(() -> budget.admit("bob", "a")).doesNotThrowAnyException();
  }
}
