package io.tidelog.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class LookaheadTest {
  /** How many writes it waits for. A negative size ends within a line. */
  private static int writesAwaited(Integer... sizes) throws IOException {
    Deque<Integer> writes = new ArrayDeque<>(List.of(sizes));
    new Lookahead(
        new InputStream() {
          @Override
          public int read() {
            throw new UnsupportedOperationException();
          }

          @Override
          public int read(byte[] target, int offset, int length) {
            Integer size = writes.poll();
            if (size == null) {
              return -1;
            }
            Arrays.fill(target, (byte) (size < 0 ? 'x' : '\n'));
            return Math.abs(size);
          }
        });
    return sizes.length - writes.size();
  }

  @Test
  void a_fast_writer_is_read_ahead_and_a_slow_one_is_not_held_up() throws IOException {
    assertThat(writesAwaited(65_536, -40_000, -65_536, 10, 10)).isEqualTo(4);
    assertThat(writesAwaited(10, 10)).isEqualTo(1);
    assertThat(writesAwaited(-4_096, -4_096, -4_096, -4_096)).isEqualTo(2);
  }
}
