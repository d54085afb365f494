package io.tidelog.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.Test;

class CheckedBytesTest {
  private static final int SIZE = 40;

  @Test
  void exactly_the_bytes_that_were_not_checked_since_they_were_distrusted_need_a_check() {
    for (int seed = 0; seed < 200; seed++) {
      Random random = new Random(seed);
      int found = random.nextInt(SIZE);
      CheckedBytes checked = new CheckedBytes(found, _ -> {}, null);
      BitSet unchecked = new BitSet();
      unchecked.set(0, found);
      for (int step = 0; step < 20; step++) {
        int from = random.nextInt(SIZE);
        int to = random.nextInt(from + 1, SIZE + 1);
        if (random.nextBoolean()) {
          checked.verified(from, to);
          unchecked.clear(from, to);
        } else {
          checked.distrust(from, to);
          unchecked.set(from, to);
        }
        for (int at = 0; at <= SIZE; at++) {
          int next = unchecked.nextSetBit(at);
          assertThat(checked.soundTo(at))
              .as("seed %d, step %d, byte %d", seed, step, at)
              .isEqualTo(next < 0 ? Integer.MAX_VALUE : next);
        }
      }
    }
  }
}
