package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.testkit.DiskCall.Kind;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The disk or another program changes the files of an open log. */
class ChangedFilesTest {
  private static final Path DATA = Path.of("/data");
  private static final Path FIRST_LOG = DATA.resolve("orders-0/00000000000000000000.log");

  private final SimDisk sim = new SimDisk(1);
  private final WatchedDisk disk = new WatchedDisk(sim);

  private Lab open(String durability) throws IOException {
    disk.createDirectories(DATA);
    Lab lab =
        Lab.open(disk, DATA, Map.of("tidelog.durability", durability, "retention.ms", "-1"))
            .harmed();
    append(lab, "before");
    return lab;
  }

  private static void append(Lab lab, String value) throws IOException {
    Lab.append(lab.orders(), SimClock.START_MS, value);
    lab.scheduler.runDue();
  }

  @Test
  void a_byte_that_changes_after_its_write_is_an_error_a_minute_later() throws IOException {
    try (Lab lab = open("fsync")) {
      new Damage(sim).invert(FIRST_LOG, 68);
      lab.scheduler.advanceMs(BackgroundTasks.TRUST_MS);

      assertThatThrownBy(() -> Lab.bytesAt(lab.orders(), 0, 1000))
          .isInstanceOf(LostOffsetsException.class);
    }
  }

  @ParameterizedTest
  @CsvSource({"fsync,deleted", "fsync,replaced", "page-cache,deleted", "page-cache,replaced"})
  void no_record_is_committed_in_a_file_that_has_lost_its_name(String durability, String change)
      throws IOException {
    Lab lab = open(durability);
    PartitionLog log = lab.orders();
    byte[] copy = new Damage(sim).bytes(FIRST_LOG);
    sim.delete(FIRST_LOG);
    if (change.equals("replaced")) {
      sim.create(FIRST_LOG).close();
      new Damage(sim).append(FIRST_LOG, copy);
    }
    lab.scheduler.advanceMs(1000);

    if (durability.equals("fsync")) {
      append(lab, "afterwards");
    } else {
      assertThatThrownBy(() -> append(lab, "afterwards")).isInstanceOf(IOException.class);
    }

    assertThat(log.view().highWatermark()).isEqualTo(1);
    assertThatThrownBy(log::requireOpen)
        .isInstanceOf(LogClosedException.class)
        .hasMessageContainingAll("another program has " + change, FIRST_LOG.toString(), "restart");
  }

  @ParameterizedTest
  @ValueSource(strings = {"fsync", "page-cache"})
  void producers_continue_when_an_operator_deletes_the_oldest_segment(String durability)
      throws IOException {
    try (Lab lab = open(durability)) {
      lab.orders().rollIfNotEmpty();
      lab.scheduler.advanceMs(1000);
      sim.delete(FIRST_LOG);

      append(lab, "afterwards");
      lab.orders().flush();

      assertThat(lab.orders().view().highWatermark()).isEqualTo(2);
    }
  }

  @Test
  void appends_to_the_page_cache_look_for_their_file_once_a_second() throws IOException {
    try (Lab lab = open("page-cache")) {
      AtomicInteger looks = new AtomicInteger();
      sim.failWhen(call -> {
        if (call.kind() == Kind.SIZE && call.path().equals(FIRST_LOG)) {
          looks.incrementAndGet();
        }
        return false;
      });
      for (int i = 0; i < 30; i++) {
        lab.scheduler.advanceMs(100);
        append(lab, "value");
      }

      assertThat(looks).hasValue(3);
    }
  }
}
