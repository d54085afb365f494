package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeviceCountersTest {
  @Test
  void a_device_number_with_a_large_minor_names_its_statistics() {
    assertThat(DeviceCounters.fileOf(0x59103d8L))
        .isEqualTo(Path.of("/sys/dev/block/259:23000/stat"));
  }

  @Test
  void only_completed_writes_count(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("stat");
    assertThat(DeviceCounters.read(file)).isZero();

    Files.writeString(file, "     11   12  13  14    15  16 17 18 19\n");

    assertThat(DeviceCounters.read(file)).isEqualTo(15);
  }
}
