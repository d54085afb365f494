package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.NioDisk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.KafkaLog;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Records that were durable and whose files are gone: one line says which, and no other record ever
 * gets their offsets.
 */
class LostFilesAreToldTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final int RECORDS = 10;
  private static final int PER_SEGMENT = 4;
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "300", "retention.ms", "-1");

  private final SimDisk disk = new SimDisk(1);

  @BeforeEach
  void tenRecordsInThreeSegments() throws IOException {
    try (Lab lab = lab()) {
      write(lab.orders());
      assertThat(lab.orders().segmentInfos())
          .extracting(s -> s.baseOffset())
          .containsExactly(0L, 4L, 8L);
    }
  }

  private static void write(PartitionLog log) throws IOException {
    for (int i = 0; i < RECORDS; i++) {
      Lab.append(log, SimClock.START_MS + i, "value " + i);
    }
  }

  private Lab lab() throws IOException {
    return Lab.open(disk, DATA, SETTINGS);
  }

  private static Path log(long baseOffset) {
    return FOLDER.resolve("%020d.log".formatted(baseOffset));
  }

  private static List<String> values(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "value " + i).toList();
  }

  enum Loss {
    REMOVED,
    EMPTIED;

    void of(SimDisk disk, Path file) throws IOException {
      switch (this) {
        case REMOVED -> disk.delete(file);
        case EMPTIED -> new Damage(disk).cut(file, 0);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void the_active_log_after_a_clean_stop(Loss loss) throws IOException {
    loss.of(disk, log(8));
    theLogGoesOnAtTen(8);
  }

  /**
   * Where that which is missing was durable its offsets are not used again, as after a clean stop.
   */
  @ParameterizedTest
  @EnumSource
  void the_active_log_after_a_crash(Loss loss) throws IOException {
    disk.delete(DATA.resolve(".kafka_cleanshutdown"));
    loss.of(disk, log(8));
    theLogGoesOnAtTen(8);
  }

  @Test
  void the_last_batch_after_a_clean_stop() throws IOException {
    new Damage(disk).cut(log(8), disk.sizeBytes(log(8)) / 2);
    theLogGoesOnAtTen(9);
  }

  @ParameterizedTest
  @ValueSource(strings = {".cleaned", ".deleted"})
  void a_log_that_has_the_name_of_a_leftover_is_kept(String ending) throws IOException {
    byte[] records = new Damage(disk).bytes(log(8));
    disk.rename(log(8), Path.of(log(8) + ending));
    lab().harmed().close();
    assertThat(new Damage(disk).bytes(Path.of(log(8) + ending + ".0.cut"))).isEqualTo(records);
  }

  @Test
  void a_second_cut_at_a_place_keeps_the_copy_of_the_first() throws IOException {
    int end = (int) disk.sizeBytes(log(8));
    for (byte junk = 1; junk <= 2; junk++) {
      new Damage(disk).write(log(8), end, new byte[] {junk});
      lab().close();
    }
    assertThat(new Damage(disk).bytes(Path.of(log(8) + "." + end + ".cut"))).containsExactly(1);
    assertThat(new Damage(disk).bytes(Path.of(log(8) + "." + end + "-2.cut"))).containsExactly(2);
  }

  private void theLogGoesOnAtTen(int end) throws IOException {
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(lab.events)
          .filteredOn(event -> !event.contains(".timeindex at byte")) // it names what is gone too
          .singleElement()
          .asString()
          .contains(FOLDER + " ends at offset " + end + ", expected at least 10")
          .contains("recovery-point-offset-checkpoint", "offsets " + end + " to 9 are missing")
          .contains("continues at 10", "stop the broker, restore the missing files");
      assertThat(lab.orders().view().end()).isEqualTo(10);
      assertThatThrownBy(() -> lab.orders().read(9, 1000, ReadUpTo.LOG_END))
          .hasMessageContaining(new OffsetRange(end, 10).describe());
      assertThat(Lab.append(lab.orders(), SimClock.START_MS, "new").baseOffset()).isEqualTo(10);
      List<Lab.Entry> entries = Lab.entries(lab.orders(), 50);
      assertThat(entries).hasSize(end + 1).last().extracting(Lab.Entry::offset).isEqualTo(10L);
      assertThat(entries.subList(0, end)).extracting(Lab.Entry::value).isEqualTo(values(0, end));
      lab.orders().flush();
      lab.store.saveCheckpoints();
    }
    disk.delete(DATA.resolve(".kafka_cleanshutdown"));
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(lab.events).allMatch(event -> event.contains(end + " to 9 are missing"));
      assertThat(lab.orders().view().end()).isEqualTo(11);
      assertThat(Lab.values(lab.orders())).hasSize(end + 1).endsWith("new");
    }
  }

  @ParameterizedTest
  @ValueSource(longs = {0, 4})
  void a_log_before_others(long base) throws IOException {
    disk.delete(log(base));
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(lab.events)
          .filteredOn(event -> !event.contains(".timeindex at byte")) // it names what is gone too
          .singleElement()
          .asString()
          .contains(
              base == 0
                  ? FOLDER
                      + ": the first segment starts at offset 4, expected 0: offsets 0 to 3 are missing"
                  : log(base) + " is missing, but its index exists: offsets 4 to 7 are missing");
      assertThat(lab.orders().view().end()).isEqualTo(RECORDS);
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS - PER_SEGMENT);
    }
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(lab.events)
          .as("each startup repeats what stops readers")
          .hasSize(base == 0 ? 0 : 1);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 2, 3})
  void the_end_of_a_log_before_others(int batchesLeft) throws IOException {
    Path index = log(4).resolveSibling("%020d.timeindex".formatted(4));
    byte[] evidence = new Damage(disk).bytes(index);
    long bytesLeft = disk.sizeBytes(log(4)) / PER_SEGMENT * batchesLeft;
    new Damage(disk).cut(log(4), bytesLeft);
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS - PER_SEGMENT + batchesLeft);
      assertThat(lab.events)
          .hasSize(2)
          .first()
          .asString()
          .contains(
              log(4) + " has %d bytes and ends at offset %d".formatted(bytesLeft, 4 + batchesLeft))
          .contains("offsets %d to 7 are missing".formatted(4 + batchesLeft))
          .doesNotContain("rebuilt");
    }
    Path kept = index.resolveSibling(index.getFileName() + "." + bytesLeft + ".cut");
    assertThat(new Damage(disk).bytes(kept)).isEqualTo(evidence);
    try (Lab lab = lab().leaving(FindingKind.OFFSETS_MISSING)) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS - PER_SEGMENT + batchesLeft);
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(
              "next segment starts at 8: offsets %d to 7 are missing".formatted(4 + batchesLeft));
    }
  }

  @Test
  void a_log_below_the_start_is_not_missed() throws IOException {
    try (Lab lab = lab()) {
      lab.orders().advanceStart(5);
    }
    disk.delete(log(0));
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
      assertThat(Lab.values(lab.orders())).isEqualTo(values(5, RECORDS));
    }
  }

  @Test
  void all_logs_of_a_folder() throws IOException {
    for (long base : new long[] {0, 4, 8}) {
      disk.delete(log(base));
    }
    try (Lab lab = lab()) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(FOLDER + " has no .log file", "records below offset 10");
      assertThat(lab.orders().view().start()).isEqualTo(10);
      assertThat(Lab.append(lab.orders(), SimClock.START_MS, "new").baseOffset()).isEqualTo(10);
    }
  }

  @Test
  void a_partitions_folder() throws IOException {
    for (String name : disk.list(FOLDER)) {
      disk.delete(FOLDER.resolve(name));
    }
    disk.delete(FOLDER);
    try (Lab lab = lab()) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(FOLDER + " is missing", "records up to offset 9")
          .contains("recovery-point-offset-checkpoint", "restore the directory");
    }
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void the_folder_of_a_partition_that_was_being_deleted_at_a_crash_is_not_missed()
      throws IOException {
    TopicPartition bills = new TopicPartition("bills", 0);
    try (Lab lab = lab()) {
      write(lab.store.create(bills, Lab.ORDERS_ID, LogSettings.of(SETTINGS)));
    }
    disk.delete(DATA.resolve(".kafka_cleanshutdown"));
    disk.rename(DATA.resolve("bills-0"), DATA.resolve("bills-0.abc-delete"));
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
      assertThat(lab.store.find(bills)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void kafka_opens_a_folder_in_which_the_log_went_on(boolean afterCleanStop, @TempDir Path real)
      throws IOException {
    Path folder = real.resolve("orders-0");
    try (Lab lab = Lab.open(new NioDisk(), real, SETTINGS)) {
      write(lab.orders());
    }
    Files.delete(folder.resolve("%020d.log".formatted(8)));
    List<Lab.Entry> ours;
    try (Lab lab = Lab.open(new NioDisk(), real, SETTINGS).leaving(FindingKind.OFFSETS_MISSING)) {
      Lab.append(lab.orders(), SimClock.START_MS, "new");
      ours = Lab.entries(lab.orders(), 1000);
    }
    assertThat(ours).hasSize(9);
    try (KafkaLog kafka =
        afterCleanStop
            ? KafkaLog.openClean(folder, Lab.ORDERS_ID, SETTINGS)
            : KafkaLog.openUnclean(folder, Lab.ORDERS_ID, SETTINGS)) {
      kafka.checkIndexes();
      assertThat(kafka.end()).isEqualTo(11);
      assertThat(kafka.entries()).isEqualTo(ours);
    }
  }
}
