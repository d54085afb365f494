package io.tidelog.backup.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Run;
import io.tidelog.disk.NioDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PackerTest {
  @Test
  void a_finished_packer_has_stored_its_runs_and_holds_no_buffer(@TempDir Path store)
      throws IOException {
    try (Archive archive =
        Archive.of(Map.of("tidelog.backup.location", store.toUri().toString()), new NioDisk())) {
      Packer packer = new Packer(archive, () -> "pack");
      ByteBuffer bytes = ByteBuffer.allocate(1 << 20).putInt(5, 7);
      Run run = packer.add(bytes, 0, 1, 0, 0);

      packer.finish();

      assertThat(packer.capacityBytes()).isZero();
      assertThat(archive.read(run.pack(), 0, ByteBuffer.allocate(run.sizeBytes())))
          .isEqualTo(bytes);
    }
  }
}
