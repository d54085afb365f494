package io.tidelog.storage.producer;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.fuzz.MemoryBound;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LargeSnapshotTest {
  @Test
  void what_lies_behind_a_snapshot_costs_no_memory(@TempDir Path folder) throws Exception {
    byte[] grown = Arrays.copyOf(ProducerSnapshot.encode(List.of()).array(), 8 << 20);
    Path file = Files.write(folder.resolve("00000000000000000001.snapshot"), grown);
    MemoryBound.of(1 << 20, 0)
        .check(
            grown.length,
            () ->
                assertThatThrownBy(() -> ProducerSnapshot.read(new NioDisk(), file))
                    .isInstanceOf(CorruptSnapshotException.class)
                    .hasMessageContaining("0 entries in 8388608 bytes"));
  }
}
