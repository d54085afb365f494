package io.tidelog.storage.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class KeyOffsetsTest {
  /** The hashes are from {@code openssl mac -macopt hexkey:0001…0f -macopt size:16 SIPHASH}. */
  @ParameterizedTest
  @CsvSource({
    "0, A3817F04BA25A8E66DF67214C7550293",
    "7, DB4B30EA13B0FE2D441DD4B1AF2C11BF",
    "8, DC663DAA11541E31C9B6B74205079E6C",
    "15, A8CF217450CC98C64C5AE7B75D30E2EC",
    "63, 3D97A1FCBB2690906FED60537DF73342",
    "300, D29E14E30C7E23F5340C9F41D02E4A5D"
  })
  void the_hash_is_that_of_openssl(int length, String expected) {
    byte[] key = new byte[400];
    for (int i = 0; i < key.length; i++) {
      key[i] = (byte) (255 - i);
    }
    KeyHash hash = new KeyHash(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);

    hash.compute(key, length);

    assertThat(
            "%016X%016X"
                .formatted(Long.reverseBytes(hash.first()), Long.reverseBytes(hash.second())))
        .isEqualTo(expected);
  }

  /** Marc Stevens published this collision. */
  @Test
  void keys_with_the_same_md5_do_not_replace_each_other() {
    String text = "TEXTCOLLBYfGiJUETHQ4h_cKSMd5zYpgqf1YRDhkmxHkhPWptrkoyz28wnI9V0aHeAuaKnak";
    byte[] first = text.replace('_', 'A').getBytes(UTF_8);
    byte[] second = text.replace('_', 'E').getBytes(UTF_8);
    KeyOffsets table = new KeyOffsets();
    table.clear(new KeyOffsets.Room(1 << 10, 0.9), 2);

    table.put(first, first.length, 0);
    table.put(second, second.length, 1);

    assertThat(table.get(first, first.length)).isZero();
  }

  @ParameterizedTest
  @ValueSource(doubles = {0.5, 0.9, 1})
  void a_full_table_agrees_with_a_map_on_present_and_absent_keys(double load) {
    Random random = new Random(1);
    KeyOffsets table = new KeyOffsets();
    ByteBuffer key = ByteBuffer.allocate(Integer.BYTES);
    for (int slots = 300; slots >= 4; slots--) {
      table.clear(new KeyOffsets.Room((long) slots * KeyOffsets.ENTRY_BYTES, load), 1000);
      Map<Integer, Long> expected = new HashMap<>();
      for (long offset = 0; !table.isFull(); offset++) {
        int number = random.nextInt(2 * slots);
        table.put(key.putInt(0, number).array(), Integer.BYTES, offset);
        expected.put(number, offset);
      }
      assertThat(table.size()).isEqualTo(expected.size());
      for (int number = 0; number < 2 * slots; number++) {
        assertThat(table.get(key.putInt(0, number).array(), Integer.BYTES))
            .isEqualTo(expected.getOrDefault(number, KeyOffsets.NONE));
      }
    }
  }

  @Test
  void a_table_that_exceeds_the_direct_memory_is_made_smaller() throws IOException {
    Process child =
        new ProcessBuilder(ChildJvm.command("-XX:MaxDirectMemorySize=2m", Child.class.getName()))
            .redirectErrorStream(true)
            .start();
    String keys = new String(child.getInputStream().readAllBytes(), UTF_8);
    assertThat(keys).isEqualTo("" + (int) ((1 << 20) / KeyOffsets.ENTRY_BYTES * 0.9));
  }

  /** Prints how many keys fit in a table that may take 4 MiB. */
  static final class Child {
    private Child() {}

    public static void main(String[] arguments) {
      KeyOffsets table = new KeyOffsets();
      table.clear(new KeyOffsets.Room(4 << 20, 0.9), 1_000_000);
      ByteBuffer key = ByteBuffer.allocate(Integer.BYTES);
      for (int i = 0; !table.isFull(); i++) {
        table.put(key.putInt(0, i).array(), Integer.BYTES, i);
      }
      System.out.print(table.size());
    }
  }
}
