package io.tidelog.storage.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The checkpoint says that a log begins where it has ended already. */
class StartPastTheEndTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FOLDER = DATA.resolve("orders-0");
  private static final Path EPOCHS = FOLDER.resolve("leader-epoch-checkpoint");
  private static final Path STARTS = DATA.resolve("log-start-offset-checkpoint");
  private static final Path MARKER = DATA.resolve(".kafka_cleanshutdown");
  private static final Path RECOVERY_POINTS = DATA.resolve("recovery-point-offset-checkpoint");
  private static final int RECORDS = 10;
  private static final Map<String, String> SETTINGS =
      Map.of("segment.bytes", "300", "retention.ms", "-1");

  private final SimDisk disk = new SimDisk(1);

  @BeforeEach
  void tenRecordsAndADamagedNumber() throws IOException {
    try (Lab lab = lab()) {
      for (int i = 0; i < RECORDS; i++) {
        Lab.append(lab.orders(), SimClock.START_MS, "value " + i);
      }
    }
    write("0\n1\norders 0 99999\n");
  }

  private void write(String starts) throws IOException {
    write(STARTS, starts);
  }

  private void write(Path path, String text) throws IOException {
    if (disk.exists(path)) {
      disk.delete(path);
    }
    try (DiskFile file = disk.create(path)) {
      file.write(StandardCharsets.UTF_8.encode(text), 0);
    }
  }

  @Test
  void after_a_crash_one_number_that_the_log_has_not_reached_hides_nothing() throws IOException {
    disk.delete(MARKER);
    try (Lab lab = lab()) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS);
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains("begins at offset 0: log-start-offset-checkpoint says 99999");
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "replication-offset-checkpoint",
        "recovery-point-offset-checkpoint",
        "orders-0/leader-epoch-checkpoint"
      })
  void after_a_clean_shutdown_a_second_wrong_checkpoint_does_not_outvote_an_intact_log(String file)
      throws IOException {
    write(
        DATA.resolve(file),
        file.startsWith("orders") ? "0\n1\n0 99999\n" : "0\n1\norders 0 99999\n");

    try (Lab lab = lab()) {
      assertThat(lab.orders().view().start()).isZero();
      assertThat(lab.orders().view().end()).isEqualTo(RECORDS);
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS);
      assertThat(lab.events)
          .anyMatch(event ->
              event.contains("begins at offset 0: log-start-offset-checkpoint says 99999"));
    }
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
    }
  }

  private Lab lab() throws IOException {
    return Lab.open(disk, DATA, SETTINGS);
  }

  @Test
  void after_a_clean_stop_the_epochs_decide_where_only_they_can_be_right() throws IOException {
    try (Lab lab = lab()) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS);
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains("begins at offset 0: log-start-offset-checkpoint says 99999");
    }
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
    }
  }

  @Test
  void where_both_are_possible_that_partition_is_not_served_and_others_are() throws IOException {
    TopicPartition bills = new TopicPartition("bills", 0);
    disk.delete(STARTS);
    try (Lab lab = lab()) {
      lab.store.create(bills, Lab.ORDERS_ID, LogSettings.of(SETTINGS));
    }
    write("0\n1\norders 0 5\n");
    Map<String, Long> before = sizes();
    for (int start = 0; start < 2; start++) {
      try (Lab lab = lab().leaving(FindingKind.START_CONTRADICTED)) {
        assertThat(lab.events)
            .singleElement()
            .asString()
            .contains("FAILED orders-0 is not served: " + STARTS)
            .contains("orders-0 begins at offset 5, expected 0, where " + EPOCHS + " begins");
        assertThatThrownBy(() -> Lab.values(lab.orders()))
            .isInstanceOf(LogClosedException.class)
            .hasMessageContaining("one of the two files is corrupt");
        lab.store.enforceRetention();
        PartitionLog other = lab.store.find(bills).orElseThrow();
        long end = other.view().end();
        assertThat(Lab.append(other, SimClock.START_MS, "new").baseOffset()).isEqualTo(end);
      }
      assertThat(sizes()).isEqualTo(before);
    }
    write("0\n1\norders 0 0\n");
    try (Lab lab = lab()) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS);
    }
  }

  private Map<String, Long> sizes() throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    for (String name : disk.list(FOLDER)) {
      sizes.put(name, disk.sizeBytes(FOLDER.resolve(name)));
    }
    return sizes;
  }

  /** Kafka writes the checkpoint up to a minute after the epochs. */
  @Test
  void after_a_crash_epochs_that_are_ahead_decide_and_what_they_alone_call_deleted_is_kept()
      throws IOException {
    disk.delete(MARKER);
    write("0\n0\n");
    write(EPOCHS, "0\n1\n0 5\n");
    long bytes = disk.sizeBytes(FOLDER.resolve("00000000000000000000.log"));
    try (Lab lab = lab()) {
      assertThat(lab.orders().view().start()).isEqualTo(5);
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS - 5);
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains("begins at offset 5", "says nothing, leader-epoch-checkpoint says 5")
          .contains("the records from 0 to 4");
    }
    assertThat(disk.sizeBytes(FOLDER.resolve("00000000000000000000.log.0.cut"))).isEqualTo(bytes);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void where_no_epochs_tell_the_first_log_does(boolean knowsRecoveryPoint) throws IOException {
    disk.delete(EPOCHS);
    if (!knowsRecoveryPoint) {
      disk.delete(RECOVERY_POINTS);
    }
    try (Lab lab = lab()) {
      assertThat(Lab.values(lab.orders())).hasSize(RECORDS);
      assertThat(lab.events)
          .anySatisfy(event ->
              assertThat(event)
                  .contains("begins at offset 0: log-start-offset-checkpoint says 99999"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void after_a_crash_the_log_goes_on_where_both_say_and_what_was_cut_is_kept(
      boolean knowsRecoveryPoint) throws IOException {
    disk.delete(MARKER);
    write(EPOCHS, "0\n1\n0 99999\n");
    if (!knowsRecoveryPoint) {
      disk.delete(RECOVERY_POINTS);
    }
    long bytes = disk.sizeBytes(FOLDER.resolve("00000000000000000004.log"));
    try (Lab lab = lab()) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains(FOLDER + " ends at offset 10, but begins at 99999")
          .contains("log-start-offset-checkpoint", "continues at 99999", "kept in")
          .contains("00000000000000000000.log.0.cut", "00000000000000000008.log.0.cut");
      assertThat(lab.orders().view().start()).isEqualTo(99_999);
      assertThat(Lab.append(lab.orders(), SimClock.START_MS, "new").baseOffset()).isEqualTo(99_999);
    }
    assertThat(disk.sizeBytes(FOLDER.resolve("00000000000000000004.log.0.cut"))).isEqualTo(bytes);
    try (Lab lab = lab()) {
      assertThat(lab.events).isEmpty();
      assertThat(Lab.values(lab.orders())).containsExactly("new");
    }
  }

  /** All was deleted on request, and then the machine lost what it had not written yet. */
  @Test
  void after_a_crash_an_empty_log_leaves_nothing_to_keep() throws IOException {
    disk.delete(MARKER);
    write(EPOCHS, "0\n1\n0 99999\n");
    disk.delete(RECOVERY_POINTS);
    for (String name : disk.list(FOLDER)) {
      if (name.endsWith(".log")) {
        new Damage(disk).cut(FOLDER.resolve(name), 0);
      }
    }
    try (Lab lab = lab()) {
      assertThat(lab.events)
          .singleElement()
          .asString()
          .contains("begins at 99999")
          .doesNotContain("kept");
      assertThat(disk.list(FOLDER)).noneMatch(name -> name.endsWith(".cut"));
    }
  }
}
