package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.handler.common.PatternFilter;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.Request;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class PatternFilterTest {
  /** The whole match would take several minutes. */
  @Test
  void a_slow_pattern_is_rejected_while_it_is_matched() throws Exception {
    Request request =
        Frames.decode(
            Frames.everything(),
            Frames.of(ApiKeys.LIST_TRANSACTIONS, (short) 2, new ListTransactionsRequestData()));
    List<String> names = Collections.nCopies(100_000, "a".repeat(249));

    assertThatThrownBy(() -> PatternFilter.apply(request, ".*".repeat(1_000), names, name -> name))
        .isInstanceOf(InvalidRegularExpression.class)
        .hasMessageContaining("takes too long");
  }
}
