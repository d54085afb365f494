package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.NotAFileException;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Where a file should be there is a directory, a link that leads nowhere, or a pipe, on which a
 * reader would wait for ever: each is named, and costs no other partition anything.
 */
@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class NoFileInItsPlaceTest {
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "300", "index.interval.bytes", "100");
  private static final TopicPartition OTHER = new TopicPartition("orders", 1);

  private final Disk disk = new NioDisk();

  @TempDir Path data;
  private List<String> logs;

  /** What there is instead. */
  enum Thing {
    DIRECTORY {
      @Override
      void make(Path path) throws IOException {
        Files.createDirectory(path);
      }
    },
    LINK_TO_NOTHING {
      @Override
      void make(Path path) throws IOException {
        Files.createSymbolicLink(path, path.resolveSibling("gone"));
      }
    },
    PIPE {
      @Override
      void make(Path path) throws IOException, InterruptedException {
        assertThat(new ProcessBuilder("mkfifo", path.toString()).start().waitFor()).isZero();
      }
    };

    abstract void make(Path path) throws IOException, InterruptedException;
  }

  @BeforeEach
  void write() throws IOException {
    try (Lab lab = Lab.open(disk, data, SETTINGS)) {
      PartitionLog other = lab.store.create(OTHER, Lab.ORDERS_ID, LogSettings.of(SETTINGS));
      for (int i = 0; i < 10; i++) {
        Lab.append(lab.orders(), SimClock.START_MS + i, "value " + i);
        Lab.append(other, SimClock.START_MS + i, "other " + i);
      }
    }
    logs =
        disk.list(data.resolve("orders-0")).stream()
            .filter(name -> name.endsWith(SegmentFiles.LOG))
            .toList();
    assertThat(logs).hasSizeGreaterThan(2);
  }

  private static Stream<Arguments> things(String... names) {
    return Stream.of(names)
        .flatMap(name -> Stream.of(Thing.values()).map(thing -> Arguments.of(name, thing)));
  }

  private Path replace(Path file, Thing thing) throws Exception {
    Files.deleteIfExists(file);
    thing.make(file);
    return file;
  }

  private List<Finding> findings() throws IOException {
    return Verifier.verify(disk, data, VerifyOptions.deep()).atLeast(Severity.WARNING);
  }

  private static void requireServed(Lab lab) throws IOException {
    assertThat(Lab.values(lab.store.find(OTHER).orElseThrow())).hasSize(10);
  }

  static Stream<Arguments> logsOfAPartition() {
    return things("first", "last", "swap");
  }

  @ParameterizedTest
  @MethodSource("logsOfAPartition")
  void instead_of_a_log(String which, Thing thing) throws Exception {
    Path folder = data.resolve("orders-0");
    Path file =
        switch (which) {
          case "first" -> folder.resolve(logs.get(0));
          case "last" -> folder.resolve(logs.get(logs.size() - 1));
          default -> folder.resolve(logs.get(0) + SegmentFiles.SWAP);
        };
    replace(file, thing);

    assertThat(findings())
        .filteredOn(finding -> finding.kind() == FindingKind.UNREADABLE)
        .extracting(Finding::file)
        .containsExactly(file);
    try (Lab lab = Lab.open(disk, data, SETTINGS).harmed()) {
      requireServed(lab);
      assertThat(lab.orders().isClosed()).isTrue();
      assertThat(lab.events).anyMatch(event -> event.contains("is not served: " + file));
    }
  }

  static Stream<Arguments> caches() {
    return things(".index", ".timeindex", ".txnindex", ".snapshot");
  }

  @ParameterizedTest
  @MethodSource("caches")
  void instead_of_what_is_made_from_the_log(String suffix, Thing thing) throws Exception {
    Path log = data.resolve("orders-0").resolve(logs.get(1));
    Path file = replace(Path.of(log.toString().replace(SegmentFiles.LOG, suffix)), thing);

    assertThat(findings()).extracting(Finding::file).contains(file);
    try (Lab lab = Lab.open(disk, data, SETTINGS).harmed()) {
      requireServed(lab);
      assertThat(Lab.values(lab.orders())).hasSize(10);
    }
  }

  static Stream<Arguments> sideFiles() {
    return things("leader-epoch-checkpoint", "partition.metadata");
  }

  @ParameterizedTest
  @MethodSource("sideFiles")
  void instead_of_a_side_file_of_a_partition(String name, Thing thing) throws Exception {
    Path file = replace(data.resolve("orders-0").resolve(name), thing);

    assertThat(findings()).extracting(Finding::file).contains(file);
    try (Lab lab = Lab.open(disk, data, SETTINGS).harmed()) {
      requireServed(lab);
    }
  }

  static Stream<Arguments> checkpoints() {
    return things("recovery-point-offset-checkpoint", "log-start-offset-checkpoint", ".lock");
  }

  @ParameterizedTest
  @MethodSource("checkpoints")
  void instead_of_a_file_of_all_partitions(String name, Thing thing) throws Exception {
    Path file = replace(data.resolve(name), thing);
    if (name.equals(".lock") && thing == Thing.LINK_TO_NOTHING) {
      return; // the lock makes the file that the link names
    }
    assertThat(findings()).extracting(Finding::file).isNotNull();
    assertThatThrownBy(() -> Lab.open(disk, data, SETTINGS))
        .isInstanceOf(NotAFileException.class)
        .hasMessageStartingWith(file + " is a");
  }
}
