package io.tidelog.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.config.ServerSettings;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.function.Function;

/** A data directory on a simulated disk, and the judgement of it, which changes nothing. */
public abstract class WithDirectory {
  public static final Path DATA = TestTopics.DATA;
  public static final Path METADATA = DATA.resolve("__cluster_metadata-0");
  public static final Path METADATA_LOG = METADATA.resolve("00000000000000000000.log");

  public final SimDisk disk = new SimDisk(21);

  StartupValidator admission() {
    return new StartupValidator(disk, List.of(DATA), new ServerSettings(Map.of()));
  }

  Function<TopicPartition, LogSettings> admit() throws IOException {
    Map<Path, String> before = contents(DATA);
    Function<TopicPartition, LogSettings> settings = admission().admit(OptionalInt.empty());
    assertThat(contents(DATA)).isEqualTo(before);
    return settings;
  }

  protected void assertRefused(String... parts) throws IOException {
    Map<Path, String> before = contents(DATA);
    assertThatThrownBy(this::admit)
        .isInstanceOf(IOException.class)
        .hasMessageContainingAll(parts)
        .hasMessageNotContaining("\n")
        .hasMessageNotContaining("Exception");
    assertThat(contents(DATA)).isEqualTo(before);
  }

  /** Every file with all its bytes. */
  protected Map<Path, String> contents(Path directory) throws IOException {
    return contents(disk, directory);
  }

  protected static Map<Path, String> contents(SimDisk disk, Path directory) throws IOException {
    Map<Path, String> all = new TreeMap<>();
    if (!disk.exists(directory)) {
      return all;
    }
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      if (disk.isDirectory(path)) {
        all.putAll(contents(disk, path));
      } else {
        try (DiskFile file = disk.openReadOnly(path)) {
          ByteBuffer bytes = ByteBuffer.allocate((int) file.sizeBytes());
          file.read(bytes, 0);
          all.put(path, StandardCharsets.ISO_8859_1.decode(bytes.flip()).toString());
        }
      }
    }
    return all;
  }

  void write(Path path, String text) throws IOException {
    try (DiskFile file = disk.create(path)) {
      file.write(StandardCharsets.UTF_8.encode(text), 0);
    }
  }

  protected void overwrite(Path path, int at, byte[] bytes) throws IOException {
    try (DiskFile file = disk.open(path)) {
      file.write(ByteBuffer.wrap(bytes), at);
    }
  }

  void assertRejected(RejectedDirectoryException.Reason reason, String... parts)
      throws IOException {
    assertRefused(parts);
    assertThatThrownBy(this::admit)
        .isInstanceOfSatisfying(
            RejectedDirectoryException.class, e -> assertThat(e.reason()).isEqualTo(reason));
  }
}
