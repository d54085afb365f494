package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** On any system's real files. */
class WindowsDiskTest {
  @TempDir Path root;

  private final Disk disk =
      OperatingSystem.IS_WINDOWS ? new NioDisk() : new WindowsDisk(new NioDisk());

  /**
   * An interrupt during a call closes the channel, and the next call opens the file by its name.
   */
  private static void interrupt(DiskFile file) {
    WritableByteChannel interrupting =
        new WritableByteChannel() {
          @Override
          public int write(ByteBuffer source) {
            Thread.currentThread().interrupt();
            source.get();
            return 1;
          }

          @Override
          public boolean isOpen() {
            return true;
          }

          @Override
          public void close() {}
        };
    try {
      file.transferTo(0, 1, interrupting);
    } catch (IOException closedByTheInterrupt) {
      // Whether the JDK notices it depends on its version.
    }
    Thread.interrupted();
  }

  @Test
  void a_handle_follows_its_file_and_not_the_name() throws IOException {
    Path path = Files.writeString(Files.createDirectory(root.resolve("a")).resolve("log"), "old");
    try (DiskFile file = disk.open(path)) {
      disk.rename(path, root.resolve("a/log.deleted"));
      Files.writeString(path, "a new file");
      interrupt(file);
      assertThat(file.sizeBytes()).isEqualTo(3);

      disk.rename(root.resolve("a"), root.resolve("b"));
      file.write(ByteBuffer.wrap(new byte[] {'!'}), 3);
    }

    assertThat(root.resolve("b/log.deleted")).hasContent("old!");
  }

  @Test
  void the_handle_of_a_replaced_file_fails() throws IOException {
    Path path = Files.writeString(root.resolve("log"), "old");
    try (DiskFile file = disk.openReadOnly(path)) {
      disk.rename(Files.writeString(root.resolve("draft"), "a new file"), path);

      assertThatThrownBy(file::sizeBytes).hasMessageContaining("deleted or replaced");
    }
    assertThat(path).hasContent("a new file");
  }

  @Test
  void a_rename_that_fails_leaves_the_handle_usable() throws IOException {
    Path path = Files.writeString(root.resolve("log"), "old");
    try (DiskFile file = disk.openReadOnly(path)) {
      assertThatThrownBy(() -> disk.rename(root.resolve("missing"), path))
          .isInstanceOf(IOException.class);

      assertThat(file.sizeBytes()).isEqualTo(3);
    }
  }

  @Test
  void the_file_that_a_crash_has_left_of_a_sync_is_in_nobodys_way() throws IOException {
    Path directory = Files.createDirectory(root.resolve("a"));
    Files.createFile(directory.resolve(".tidelog-sync"));

    assertThat(disk.list(directory)).isEmpty();
    disk.delete(directory);
    disk.syncDirectory(root);
    assertThat(root).isEmptyDirectory();
  }
}
