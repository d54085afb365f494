package io.tidelog.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class KeyOffsetsTest {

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
