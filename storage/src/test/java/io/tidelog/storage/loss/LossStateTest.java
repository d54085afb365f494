package io.tidelog.storage.loss;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.loss.LossState.End;
import io.tidelog.storage.loss.LossState.Replicas;
import java.util.Map;
import java.util.OptionalLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class LossStateTest {
  private static final LossState EMPTY =
      new LossState(Map.of(), End.KNOWN, OptionalLong.empty(), Replicas.SEVERAL, false);

  @Test
  void the_special_ranges_of_the_released_files_become_facts_and_back() {
    OffsetRanges copying =
        OffsetRanges.of(3, 5).plus(OffsetRanges.of(Long.MAX_VALUE - 1, Long.MAX_VALUE));
    LossState state =
        EMPTY.decode(SideFile.MISSING, copying).decode(SideFile.RESTARTED, OffsetRanges.of(0, 1));

    assertThat(state.end()).isEqualTo(End.UNKNOWN);
    assertThat(state.missing()).containsExactly(new OffsetRange(3, 5));
    assertThat(state.restartedAt()).hasValue(0);
    assertThat(state.encode(SideFile.MISSING)).isEqualTo(copying);
    assertThat(state.encode(SideFile.RESTARTED)).containsExactly(new OffsetRange(0, 1));
    assertThat(EMPTY.withEnd(End.TAIL_LOST).encode(SideFile.MISSING)).isEmpty();
  }

  @Test
  void sets_of_offsets_combine_like_sets_of_bits() {
    assertThat(setOf(0b10110)).containsExactly(new OffsetRange(1, 3), new OffsetRange(4, 5));
    for (int left = 0; left < 64; left++) {
      for (int right = 0; right < 64; right++) {
        assertThat(setOf(left).plus(setOf(right))).isEqualTo(setOf(left | right));
        assertThat(setOf(left).minus(setOf(right))).isEqualTo(setOf(left & ~right));
        assertThat(setOf(left).intersect(setOf(right))).isEqualTo(setOf(left & right));
      }
      assertThat(setOf(left).overlaps(2, 4)).isEqualTo((left & 0b1100) != 0);
    }
  }

  private static OffsetRanges setOf(int bits) {
    return OffsetRanges.of(
        IntStream.range(0, 6)
            .mapToObj(at -> new OffsetRange(at, at + (((long) bits >> at) & 1)))
            .toList());
  }
}
