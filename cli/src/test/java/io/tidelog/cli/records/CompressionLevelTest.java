package io.tidelog.cli.records;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.SplittableRandom;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CompressionLevelTest {
  private static final String LINE =
      new SplittableRandom(1)
          .ints(10_000, 0, 300)
          .mapToObj(n -> "word" + n)
          .collect(Collectors.joining(" "));

  @TempDir Path data;

  @Test
  void a_topic_that_recompresses_uses_its_level() throws Exception {
    try (RecordCommands cli = new RecordCommands(data)) {
      assertThat(storedBytes(cli, "gzip", 9)).isLessThan(storedBytes(cli, "gzip", 1));
      assertThat(storedBytes(cli, "lz4", 17)).isLessThan(storedBytes(cli, "lz4", 1));
      assertThat(storedBytes(cli, "zstd", 12)).isLessThan(storedBytes(cli, "zstd", 1));
    }
  }

  private long storedBytes(RecordCommands cli, String codec, int level) throws Exception {
    String topic = codec + level;
    cli.ok(
        "topics create %s --config compression.type=%s --config compression.%s.level=%d"
            .formatted(topic, codec, codec, level));
    cli.ok(LINE, "produce " + topic);
    return Files.size(data.resolve(topic + "-0/00000000000000000000.log"));
  }
}
