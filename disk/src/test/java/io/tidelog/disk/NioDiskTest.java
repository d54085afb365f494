package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.NonWritableChannelException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class NioDiskTest {
  @TempDir Path root;
  private final Disk disk = new NioDisk();

  @Test
  void an_uncached_read_returns_any_range_and_leaves_the_page_cache_alone() throws IOException {
    Path path = root.resolve("sparse");
    int hole = 8 << 20;
    byte[] bytes = new byte[1_300_001];
    Random random = new Random(1);
    random.nextBytes(bytes);
    try (DiskFile file = disk.create(path)) {
      file.write(ByteBuffer.wrap(bytes), hole);
    }

    try (DiskFile file = disk.openUncached(path)) {
      for (int i = 0; i < 50; i++) {
        int from = random.nextInt(bytes.length + 1);
        ByteBuffer target = ByteBuffer.allocate(random.nextInt(bytes.length));
        int expected = Math.min(target.capacity(), bytes.length - from);
        assertThat(file.read(target, hole + from)).isEqualTo(expected);
        assertThat(target.flip()).isEqualTo(ByteBuffer.wrap(bytes, from, expected));
      }
      file.read(ByteBuffer.allocate(10_000), 0);
      if (List.of("ext4", "xfs").contains(Files.getFileStore(root).type())) {
        assertThat(disk.isCached(path, 0, 1)).isFalse();
      }
    }
  }

  @Test
  void only_pages_in_memory_are_cached_and_asking_never_changes_the_file() throws IOException {
    Path path = root.resolve("sparse");
    int last = 64 << 20;
    try (DiskFile file = disk.create(path)) {
      file.write(ByteBuffer.allocate(10_000), last);
    }
    boolean canTell = System.getProperty("os.name").equals("Linux");

    assertThat(disk.isCached(path, last + 1, 9_999)).isEqualTo(canTell);
    assertThat(disk.isCached(path, last / 2, last / 2 + 1)).as("with a hole").isFalse();
    assertThat(disk.isCached(path, last, 10_001)).as("past the end").isFalse();
    assertThat(disk.isCached(root.resolve("missing"), 0, 1)).isFalse();
    assertThat(disk.sizeBytes(path)).isEqualTo(last + 10_000L);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void a_directory_that_cannot_be_synced_is_named_with_the_cause() {
    assertThatThrownBy(() -> disk.syncDirectory(Path.of("/proc/sys")))
        .isExactlyInstanceOf(IOException.class)
        .hasMessageContainingAll("/proc/sys cannot be synced", "does not support fsync");
  }

  @Test
  void more_buffers_than_the_system_takes_at_once_are_written_in_their_order(@TempDir Path folder)
      throws IOException {
    ByteBuffer numbers = ByteBuffer.allocate(3000 * Integer.BYTES);
    IntStream.range(0, 3000).forEach(numbers::putInt);
    for (ByteBuffer all :
        List.of(numbers, ByteBuffer.allocateDirect(numbers.limit()).put(numbers.array()))) {
      ByteBuffer[] pieces = new ByteBuffer[3000];
      Arrays.setAll(pieces, i -> all.slice(i * Integer.BYTES, Integer.BYTES));
      try (DiskFile file = new NioDisk().create(folder.resolve("direct-" + all.isDirect()))) {
        file.write(pieces, 5);
        ByteBuffer back = ByteBuffer.allocate(numbers.limit() + 1);
        file.read(back, 5);
        assertThat(back.flip()).isEqualTo(numbers.rewind());
      }
    }
  }

  @Test
  void bytes_are_read_back_from_heap_and_direct_buffers() throws IOException {
    byte[] bytes = new byte[700_001];
    new Random(1).nextBytes(bytes);
    try (DiskFile file = disk.create(root.resolve("a"))) {
      file.write(ByteBuffer.wrap(bytes), 3);
      file.write(ByteBuffer.allocateDirect(3).put(new byte[] {1, 2, 3}).flip(), 0);
      ByteBuffer heap = ByteBuffer.allocate(bytes.length + 10);
      ByteBuffer direct = ByteBuffer.allocateDirect(bytes.length);

      assertThat(file.read(heap, 0)).isEqualTo(bytes.length + 3);
      assertThat(file.read(direct, 3)).isEqualTo(bytes.length);

      assertThat(heap.flip().slice(0, 3)).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2, 3}));
      assertThat(heap.slice(3, bytes.length)).isEqualTo(ByteBuffer.wrap(bytes));
      assertThat(direct.flip()).isEqualTo(ByteBuffer.wrap(bytes));
      assertThat(file.read(ByteBuffer.allocate(1), bytes.length + 3L)).isZero();
    }
  }

  @Test
  void a_map_outlives_the_file_and_may_not_pass_its_end() throws IOException {
    DiskFile file = disk.create(root.resolve("a"));
    file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 0);
    assertThatThrownBy(() -> file.map(2, 3)).isInstanceOf(IOException.class);
    assertThat(file.sizeBytes()).isEqualTo(4);
    ByteBuffer map = file.map(1, 3);
    file.close();
    assertThat(map).isEqualTo(ByteBuffer.wrap(new byte[] {2, 3, 4}));
    assertThat(map.isReadOnly()).isTrue();
  }

  @Test
  void a_file_can_be_given_the_time_of_another() throws IOException {
    disk.create(root.resolve("a")).close();
    disk.setModifiedMs(root.resolve("a"), 1_700_000_000_123L);
    assertThat(disk.modifiedMs(root.resolve("a"))).isEqualTo(1_700_000_000_123L);
    assertThatThrownBy(() -> disk.setModifiedMs(root.resolve("b"), 1))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void transfer_sends_what_there_is() throws IOException {
    try (DiskFile file = disk.create(root.resolve("a"))) {
      file.write(ByteBuffer.wrap(new byte[] {1, 2, 3, 4}), 0);
      var sent = new java.io.ByteArrayOutputStream();
      assertThat(file.transferTo(1, 100, Channels.newChannel(sent))).isEqualTo(3);
      assertThat(sent.toByteArray()).containsExactly(2, 3, 4);
    }
  }

  @Test
  void names_are_listed_sorted_renamed_with_replacement_and_deleted() throws IOException {
    disk.createDirectories(root.resolve("d/e"));
    disk.create(root.resolve("d/b")).close();
    disk.create(root.resolve("d/a")).close();
    assertThat(disk.list(root.resolve("d"))).containsExactly("a", "b", "e");
    disk.rename(root.resolve("d/a"), root.resolve("d/b"));
    assertThat(disk.list(root.resolve("d"))).containsExactly("b", "e");
    disk.syncDirectory(root.resolve("d"));
    assertThatThrownBy(() -> disk.delete(root.resolve("d")))
        .isInstanceOf(DirectoryNotEmptyException.class);
    disk.rename(root.resolve("d"), root.resolve("f"));
    disk.delete(root.resolve("f/b"));
    disk.delete(root.resolve("f/e"));
    disk.delete(root.resolve("f"));
    assertThat(disk.exists(root.resolve("f"))).isFalse();
  }

  @Test
  void missing_and_existing_files_are_told_by_type() throws IOException {
    Path missing = root.resolve("none");
    assertThatThrownBy(() -> disk.open(missing)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.openReadOnly(missing)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.list(missing)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.delete(missing)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.sizeBytes(missing)).isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.rename(missing, root.resolve("x")))
        .isInstanceOf(NoSuchFileException.class);
    assertThatThrownBy(() -> disk.syncDirectory(missing)).isInstanceOf(NoSuchFileException.class);
    disk.create(root.resolve("a")).close();
    assertThatThrownBy(() -> disk.create(root.resolve("a")))
        .isInstanceOf(FileAlreadyExistsException.class);
    try (DiskFile file = disk.openReadOnly(root.resolve("a"))) {
      assertThatThrownBy(() -> file.write(ByteBuffer.wrap(new byte[1]), 0))
          .isInstanceOf(NonWritableChannelException.class);
    }
  }

  @Test
  void truncate_cuts_and_never_grows() throws IOException {
    try (DiskFile file = disk.create(root.resolve("a"))) {
      file.write(ByteBuffer.wrap(new byte[10]), 0);
      file.truncate(20);
      assertThat(file.sizeBytes()).isEqualTo(10);
      file.truncate(4);
      assertThat(file.sizeBytes()).isEqualTo(4);
      file.sync();
      assertThat(disk.sizeBytes(root.resolve("a"))).isEqualTo(4);
    }
  }

  @Test
  void a_lock_excludes_a_second_holder_in_this_process_until_closed() throws IOException {
    Path file = root.resolve(".lock");
    DiskLock first = disk.lock(file);
    assertThatThrownBy(() -> new NioDisk().lock(root.resolve("./.lock")))
        .isInstanceOf(DiskLockedException.class)
        .hasMessageContaining(".lock");
    first.close();
    first.close();
    DiskLock second = disk.lock(file);
    assertThatThrownBy(() -> disk.lock(file)).isInstanceOf(DiskLockedException.class);
    second.close();
  }

  @Test
  void free_space_is_told_even_for_a_path_that_does_not_exist_yet() throws IOException {
    assertThat(disk.usableBytes(root.resolve("not/yet"))).isPositive();
    assertThat(disk.totalBytes(root.resolve("not/yet")))
        .isGreaterThanOrEqualTo(disk.usableBytes(root));
  }

  @Test
  void releasing_preallocated_space_changes_no_file_and_creates_none() throws IOException {
    Path file = Files.writeString(root.resolve("log"), "records");
    disk.setModifiedMs(file, 1_000_000);

    disk.releasePreallocated(file);

    assertThat(file).hasContent("records");
    assertThat(disk.modifiedMs(file)).isEqualTo(1_000_000);
    assertThatThrownBy(() -> disk.releasePreallocated(root.resolve("missing")))
        .isInstanceOf(NoSuchFileException.class);
  }

  @Test
  void a_full_disk_is_its_own_exception() throws IOException {
    Path full = Path.of("/dev/full");
    Assumptions.assumeTrue(Files.exists(full));
    try (DiskFile file = disk.open(full)) {
      assertThatThrownBy(() -> file.write(ByteBuffer.wrap(new byte[10]), 0))
          .isInstanceOf(DiskFullException.class)
          .hasMessageContaining("/dev/full");
    }
  }

  /** Whoever runs as root is never denied anything, so the JDK's exception is made here. */
  @Test
  void a_denied_access_says_so_and_what_to_do() {
    AccessDeniedException bare = new AccessDeniedException("/data/orders-0/7.snapshot");
    assertThatThrownBy(() ->
            Explained.call(
                Path.of("/data"),
                () -> {
                  throw bare;
                }))
        .isInstanceOf(AccessDeniedException.class)
        .hasMessageContaining("/data/orders-0/7.snapshot: permission denied; give this user")
        .hasCause(bare);
  }

  @Test
  void reading_the_start_of_a_file_agrees_with_an_ordinary_read(@TempDir Path folder)
      throws IOException {
    Disk real = new NioDisk();
    Path file = Files.write(folder.resolve("file"), new byte[] {1, 2, 3});
    assertThat(real.readFirst(file, 2)).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2}));
    assertThat(real.readFirst(file, 3).remaining()).isEqualTo(3);
    assertThat(real.readFirst(file, 9)).isEqualTo(ByteBuffer.wrap(new byte[] {1, 2, 3}));
    assertThat(real.readFirst(Files.createFile(folder.resolve("empty")), 9).remaining()).isZero();
    assertThatThrownBy(() -> real.readFirst(folder, 9)).isInstanceOf(NotAFileException.class);
    assertThatThrownBy(() -> real.readFirst(folder.resolve("missing"), 9))
        .isInstanceOf(NoSuchFileException.class);
  }
}
