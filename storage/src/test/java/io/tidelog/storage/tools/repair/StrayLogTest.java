package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A log that was copied to where another one has its offsets, or renamed to there, costs none. */
class StrayLogTest {
  private static final Path FOLDER = SmallDirectory.DATA.resolve("orders-0");

  private static SmallDirectory directory;

  @BeforeAll
  static void make() throws IOException {
    directory = SmallDirectory.make();
  }

  private static List<Path> logs() {
    return directory.files().keySet().stream()
        .filter(file -> file.getParent().equals(FOLDER))
        .filter(file -> file.toString().endsWith(SegmentFiles.LOG))
        .toList();
  }

  private static Path log(long base) {
    return SegmentFiles.path(FOLDER, base, SegmentFiles.LOG);
  }

  /** Each name inside of a log, for a copy of each log, and for an empty one. */
  static Stream<Arguments> strays() throws IOException {
    if (directory == null) {
      make();
    }
    List<Arguments> strays = new ArrayList<>();
    for (long base = 1; base < 18; base++) {
      if (!logs().contains(log(base))) {
        strays.add(Arguments.of(log(base), "nothing", new byte[0]));
        for (Path source : logs()) {
          strays.add(Arguments.of(log(base), source, directory.files().get(source)));
        }
      }
    }
    return strays.stream();
  }

  @ParameterizedTest(name = "{0} with {1}")
  @MethodSource("strays")
  void a_start_sets_it_aside_and_serves_all(Path stray, Object source, byte[] contents)
      throws IOException {
    try (SimDisk disk = directory.diskWith(stray, contents)) {
      try (Lab lab = Lab.open(disk, SmallDirectory.DATA, SmallDirectory.SETTINGS)) {
        assertThat(Lab.entries(lab.orders(), 4096)).isEqualTo(directory.entries());
        assertThat(lab.events)
            .singleElement()
            .asString()
            .contains(stray + " overlaps the previous segment");
      }
      assertThat(SmallDirectory.bytes(disk, Path.of(stray + ".0.cut"))).isEqualTo(contents);
    }
  }

  @ParameterizedTest(name = "{0} with {1}")
  @MethodSource("strays")
  void verify_names_it_alone_and_repair_takes_it_away_alone(
      Path stray, Object source, byte[] contents) throws IOException {
    try (SimDisk disk = directory.diskWith(stray, contents)) {
      assertThat(SmallDirectory.verify(disk).atLeast(Severity.WARNING))
          .filteredOn(finding -> finding.file().equals(stray))
          .extracting(Finding::kind)
          .containsExactly(FindingKind.LOG_STRAY);

      Repair.Plan left = SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, step -> {});

      assertThat(left.isSound()).as("%s", left).isTrue();
      for (Path log : logs()) {
        assertThat(SmallDirectory.bytes(disk, log)).isEqualTo(directory.files().get(log));
      }
      if (contents.length > 0) {
        Path kept = SmallDirectory.QUARANTINE.resolve("1/orders-0").resolve(stray.getFileName());
        assertThat(SmallDirectory.bytes(disk, kept)).isEqualTo(contents);
      }
    }
  }

  @Test
  void several_in_one_log_hide_nothing_either() throws IOException {
    for (boolean isRepaired : new boolean[] {false, true}) {
      try (SimDisk disk = directory.diskWith(log(7), new byte[0])) {
        write(disk, log(8), directory.files().get(logs().get(0)));
        write(disk, log(10), directory.files().get(logs().get(2)));
        if (isRepaired) {
          Repair.Plan left =
              SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, step -> {});
          assertThat(left.isSound()).as("%s", left).isTrue();
        }
        try (Lab lab = Lab.open(disk, SmallDirectory.DATA, SmallDirectory.SETTINGS)) {
          assertThat(Lab.entries(lab.orders(), 4096)).isEqualTo(directory.entries());
        }
      }
    }
  }

  /** A start does not look for it, which would take a look at the end of each log. */
  @Test
  void one_that_came_with_its_indexes_is_found_by_verify_and_repair() throws IOException {
    Path source = logs().get(0);
    try (SimDisk disk = directory.diskWith(log(9), directory.files().get(source))) {
      for (String suffix : List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX)) {
        Path index = SegmentFiles.path(FOLDER, 0, suffix);
        write(disk, SegmentFiles.path(FOLDER, 9, suffix), directory.files().get(index));
      }
      assertThat(SmallDirectory.verify(disk).findings())
          .extracting(Finding::kind)
          .contains(FindingKind.LOG_STRAY);
      Repair.Plan left = SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, step -> {});
      assertThat(left.isSound()).as("%s", left).isTrue();
      assertThat(disk.exists(log(9))).isFalse();
      for (Path log : logs()) {
        assertThat(SmallDirectory.bytes(disk, log)).isEqualTo(directory.files().get(log));
      }
    }
  }

  private static void write(SimDisk disk, Path file, byte[] bytes) throws IOException {
    try (DiskFile created = disk.create(file)) {
      created.write(ByteBuffer.wrap(bytes), 0);
    }
  }

  @Test
  void one_with_a_wrong_name_gets_its_own() throws IOException {
    Path right = logs().get(1);
    Path wrong = log(3);
    for (boolean isRepaired : new boolean[] {false, true}) {
      try (SimDisk disk = directory.diskWith(wrong, directory.files().get(right))) {
        disk.delete(right);
        if (isRepaired) {
          Repair.Plan left =
              SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, step -> {});
          assertThat(left.isSound()).as("%s", left).isTrue();
        }
        try (Lab lab =
            Lab.open(disk, SmallDirectory.DATA, new SimClock(), SmallDirectory.SETTINGS)) {
          assertThat(Lab.entries(lab.orders(), 4096)).isEqualTo(directory.entries());
        }
        assertThat(SmallDirectory.bytes(disk, right)).isEqualTo(directory.files().get(right));
        assertThat(disk.exists(wrong)).isFalse();
      }
    }
  }
}
