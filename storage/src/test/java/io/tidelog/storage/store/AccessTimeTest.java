package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Under {@code relatime}, a read writes the inode unless the access time is the latest time. */
class AccessTimeTest {
  @ParameterizedTest
  @ValueSource(strings = {".log", ".index"})
  void the_access_time_of_a_growing_file_stays_ahead_of_its_writes(
      String suffix, @TempDir Path data) throws IOException {
    Path file = SegmentFiles.path(data.resolve(Lab.ORDERS.folderName()), 0, suffix);
    for (String state : new String[] {"new", "reopened"}) {
      try (Lab lab = Lab.open(new NioDisk(), data, Map.of("index.interval.bytes", "1"))) {
        for (int i = 0; i < 1_200; i++) { // Fills two chunks of the index.
          Lab.append(lab.orders(), START_MS, "value");
        }

        BasicFileAttributes times = Files.readAttributes(file, BasicFileAttributes.class);
        assertThat(times.lastAccessTime()).as(state).isGreaterThan(times.lastModifiedTime());
      }
      // As Kafka and earlier releases leave it.
      Files.setAttribute(file, "lastAccessTime", Files.getLastModifiedTime(file));
    }
  }
}
