package io.tidelog.storage.limit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class LimitTest {
  private final List<String> lines = new ArrayList<>();
  private long nanos = -5;
  private final Limit limit =
      new Limit(
          "things", "max.things", 3, "Use fewer.", new Limit.Reporting(lines::add, () -> nanos));

  @Test
  void above_the_limit_only_what_does_not_grow_fits() {
    assertThat(limit.hasRoomFor(3)).isTrue();
    assertThat(limit.hasRoomFor(4)).isFalse();
    limit.add(5);
    assertThat(limit.hasRoomFor(1)).isFalse();
    assertThat(limit.hasRoomFor(0)).isTrue();
  }

  @Test
  void every_rejection_is_counted_and_one_in_ten_seconds_is_logged() {
    String first = limit.reject("a");
    limit.reject("b");
    nanos += 9_999_000_000L;
    limit.reject("c");
    nanos += 1_000_000;
    limit.reject("d");

    assertThat(limit.rejections()).isEqualTo(4);
    assertThat(first).isEqualTo("Rejected a: it would exceed max.things (3). Use fewer.");
    assertThat(lines)
        .containsExactly(
            first,
            "Rejected d: it would exceed max.things (3). Use fewer. (2 similar messages were suppressed)");
  }
}
