package io.tidelog.storage.store;

import static io.tidelog.storage.store.TwoDirectories.FIRST;
import static io.tidelog.storage.store.TwoDirectories.SECOND;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.testkit.DiskCall;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A directory goes offline after a lasting failure, and after nothing else. */
class DirectoryHealthTest {
  private final SimDisk sim = new SimDisk(1);
  private final Descriptors disk = new Descriptors();
  private final List<Path> reported = new ArrayList<>();
  private TwoDirectories lab;
  private PartitionLog inFirst;
  private PartitionLog inSecond;

  private final class Descriptors extends ForwardingDisk {
    /** The message for a lack of descriptors; null while there are enough. */
    String shortage;

    Descriptors() {
      super(sim);
    }

    private void require(Path path) throws IOException {
      if (shortage != null) {
        throw new FileSystemException(path.toString(), null, shortage);
      }
    }

    @Override
    public DiskFile create(Path file) throws IOException {
      require(file);
      return super.create(file);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
      require(directory);
      return super.list(directory);
    }
  }

  @BeforeEach
  void open() throws IOException {
    lab = TwoDirectories.open(disk, Map.of("retention.ms", "-1"));
    lab.store.health().addListener(reported::add);
    lab.store.health().watch();
    inFirst = lab.orders();
    inSecond = create("other");
    append(inFirst, "before");
  }

  @AfterEach
  void close() throws IOException {
    sim.heal();
    lab.close();
  }

  private PartitionLog create(String topic) throws IOException {
    return lab.store.create(new TopicPartition(topic, 0), Lab.ORDERS_ID, LogSettings.DEFAULTS);
  }

  private void append(PartitionLog log, String value) throws IOException {
    Lab.append(log, lab.clock.millis(), value);
  }

  private void pass(int seconds) {
    for (int i = 0; i < seconds; i++) {
      lab.scheduler.advanceMs(1000);
    }
  }

  private void failFirst() {
    sim.failWhen(call -> call.path().startsWith(FIRST));
    assertThatThrownBy(() -> append(inFirst, "lost")).isInstanceOf(IOException.class);
  }

  private void assertNothingIsClosed() throws IOException {
    assertThat(reported).isEmpty();
    append(inFirst, "after");
    assertThat(Lab.values(inFirst)).containsExactly("before", "after");
    assertThat(sim.list(FIRST)).doesNotContain(".probe");
  }

  @ParameterizedTest
  @EnumSource(
      value = DiskCall.Kind.class,
      names = {"CREATE", "WRITE", "SYNC"})
  void a_lasting_failure_closes_the_logs_of_that_directory_only(DiskCall.Kind kind)
      throws IOException {
    sim.failWhen(call -> call.kind() == kind && call.path().startsWith(FIRST));
    assertThatThrownBy(lab.store::saveCheckpoints).isInstanceOf(IOException.class);
    pass(3);

    assertThat(reported).containsExactly(FIRST);
    assertThat(inFirst.isClosed()).isTrue();
    append(inSecond, "accepted");
    lab.store.saveCheckpoints();
  }

  @Test
  void new_partitions_avoid_an_offline_directory_even_if_it_was_requested() throws IOException {
    failFirst();
    pass(3);
    lab.store.place(new TopicPartition("a", 0), FIRST);

    assertThat(List.of(create("a"), create("b"), create("c")))
        .allMatch(log -> log.directory().startsWith(SECOND));
  }

  @Test
  void the_records_of_an_offline_directory_are_served_again_after_a_restart() throws IOException {
    failFirst();
    pass(3);
    lab.close();
    sim.heal();

    lab = TwoDirectories.open(disk, Map.of());
    assertThat(lab.store.wasStoppedCleanly()).isFalse();
    assertThat(Lab.values(lab.orders())).containsExactly("before");
  }

  @Test
  void a_partition_in_an_offline_directory_can_be_deleted_and_created_again() throws IOException {
    failFirst();
    pass(3);

    lab.store.delete(Lab.ORDERS);
    assertThat(lab.orders().directory()).startsWithRaw(SECOND);
  }

  @Test
  void a_failure_that_ends_before_the_last_probe_closes_nothing() throws IOException {
    failFirst();
    pass(2);
    sim.heal();
    pass(10);

    assertNothingIsClosed();
  }

  @Test
  void a_full_disk_closes_nothing() throws IOException {
    failFirst();
    sim.heal();
    sim.limitSpace(0);
    pass(120);
    sim.limitSpace(1L << 40);
    pass(1);

    assertNothingIsClosed();
  }

  @ParameterizedTest
  @ValueSource(strings = {"Too many open files", "Zu viele offene Dateien"})
  void a_lack_of_descriptors_closes_nothing(String message) throws IOException {
    disk.shortage = message;
    assertThatThrownBy(lab.store::saveCheckpoints).isInstanceOf(IOException.class);
    pass(120);
    disk.shortage = null;

    assertNothingIsClosed();
  }
}
