package io.tidelog.storage.segment;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.filecache.FileCache;
import io.tidelog.storage.filecache.FileLocation;
import io.tidelog.storage.filecache.MapLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class IndexBufferTest {
  @ParameterizedTest
  @CsvSource({"1, 4096", "2048, 4096", "8000, 1024", "100000, 512"})
  void an_index_buffers_less_when_many_logs_share_the_heap(
      int logs, long bufferBytes, @TempDir Path directory) throws IOException {
    Path file = directory.resolve("index");
    FileCache cache = new FileCache(1, 16 << 20, MapLimits.NONE, () -> logs, failure -> {});
    OffsetIndex index =
        OffsetIndex.create(new FileLocation(new NioDisk(), cache, file, 0, null), 0);
    long mostBuffered = 0;
    for (int entry = 1; entry <= 1_100; entry++) {
      index.append(entry, entry);
      mostBuffered =
          Math.max(mostBuffered, (long) entry * OffsetIndex.ENTRY_BYTES - Files.size(file));
      assertThat(index.floorByOffset(entry / 2)).isEqualTo(entry / 2 - 1);
    }
    assertThat(mostBuffered).isEqualTo(bufferBytes);
  }
}
