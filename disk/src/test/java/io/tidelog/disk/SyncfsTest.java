package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SyncfsTest {
  @TempDir Path directory;

  @Test
  void only_kernels_that_report_writeback_errors_qualify() {
    assertThat(List.of("5.8.0", "5.15.0-91-generic", "6.1", "10.0-rc1"))
        .allMatch(version -> Syncfs.reportsErrors("Linux", version));
    assertThat(List.of("5.7.19", "4.18.0-553.el8", "6", "", "x.y"))
        .noneMatch(version -> Syncfs.reportsErrors("Linux", version));
    assertThat(Syncfs.reportsErrors("Mac OS X", "15.1")).isFalse();
  }

  @Test
  void much_unwritten_data_makes_single_fsyncs_the_better_choice() {
    List<String> meminfo =
        List.of("Dirty:   64000 kB", "Writeback:   64000 kB", "WritebackTmp:   999999 kB");
    assertThat(Syncfs.isWorthIt(meminfo, 2000)).isTrue();
    assertThat(Syncfs.isWorthIt(meminfo, 1999)).isFalse();
    assertThat(Syncfs.isWorthIt(List.of(), 2000)).isFalse();
  }

  @Test
  void the_native_calls_work_where_the_jvm_allows_them() throws IOException {
    Optional<FileSystemSync> opened = new NioDisk().openFileSystem(directory, Integer.MAX_VALUE);
    boolean isExpected =
        Libc.isAllowed()
            && Syncfs.reportsErrors(System.getProperty("os.name"), System.getProperty("os.version"))
            && List.of("ext4", "xfs", "btrfs").contains(Files.getFileStore(directory).type());
    assertThat(opened.isPresent()).isEqualTo(isExpected);
    if (isExpected) {
      try (FileSystemSync fileSystem = opened.orElseThrow()) {
        assertThat(fileSystem.covers(Files.createDirectory(directory.resolve("a")))).isTrue();
        Path link = Files.createSymbolicLink(directory.resolve("b"), Path.of("/proc"));
        assertThat(fileSystem.covers(link)).isFalse();
        fileSystem.sync();
      }
      assertThat(Libc.syncfs(-1)).isEqualTo(-1);
      assertThatThrownBy(() -> Libc.openReadOnly(directory.resolve("missing")))
          .hasMessageStartingWith("Cannot open");
    }
  }
}
