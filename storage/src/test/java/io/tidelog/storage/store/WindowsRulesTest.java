package io.tidelog.storage.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What renames or replaces a file that a reader has open. */
class WindowsRulesTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> SMALL = Map.of("segment.bytes", "400");

  enum Case {
    TOPIC_IS_CREATED_AGAIN {
      @Override
      void run(Disk disk) throws IOException {
        try (Lab lab = Lab.open(disk, DATA, SMALL)) {
          LogSlice unread = unread(lab.orders());
          lab.store.delete(Lab.ORDERS);

          assertThat(Lab.values(lab.orders())).isEmpty();
          assertThat(Lab.take(unread).remaining()).isEqualTo(unread.sizeBytes());
        }
      }
    },
    PARTITION_MOVES {
      @Override
      void run(Disk disk) throws IOException {
        try (TwoDirectories two = TwoDirectories.open(disk, SMALL)) {
          LogSlice unread = unread(two.orders());
          two.moveTo(TwoDirectories.SECOND);

          if (!two.orders().directory().startsWith(TwoDirectories.SECOND)) {
            throw new AccessDeniedException(two.events.toString());
          }
          assertThat(Lab.values(two.orders())).containsExactly("first");
          assertThat(Lab.take(unread).remaining()).isEqualTo(unread.sizeBytes());
        }
      }
    },
    SEGMENT_HEALS {
      @Override
      void run(Disk disk) throws IOException {
        try (Replica healthy = Replica.open(new SimDisk(0), DATA, SMALL)) {
          LogReplica.of(healthy.log).becomeLeader(1);
          Writers writers = new Writers();
          for (int i = 0; i < 20; i++) {
            writers.idempotent(1, 1, SimClock.START_MS).to(healthy.log, 1);
          }
          healthy.commitAll(1);
          try (Replica copy = Replica.open(disk, DATA, SMALL)) {
            LogReplica.of(copy.log).becomeFollower(1);
            copy.copy(healthy, 1);
          }
          try (DiskFile file =
              disk.open(SegmentFiles.path(healthy.log.directory(), 0, SegmentFiles.LOG))) {
            file.write(ByteBuffer.wrap(new byte[] {1, 2, 3}), file.sizeBytes() - 3);
          }
          try (Replica damaged = Replica.open(disk, DATA, SMALL)) {
            Lab.values(damaged.log);
            assertThat(LogHealing.of(damaged.log).ranges()).hasSize(1);
            damaged.restoreFrom(healthy);

            assertThat(damaged.bytes()).isEqualTo(healthy.bytes());
          }
        }
      }
    };

    abstract void run(Disk disk) throws IOException;

    static LogSlice unread(PartitionLog log) throws IOException {
      Lab.append(log, SimClock.START_MS, "first");
      return log.read(0, 1000, ReadUpTo.LOG_END);
    }
  }

  @ParameterizedTest
  @EnumSource
  void it_works_under_the_rules(Case each) throws IOException {
    try (SimDisk disk = new SimDisk(1, new SimClock(), SimDisk.Rules.WINDOWS)) {
      each.run(disk);
    }
  }

  @ParameterizedTest
  @EnumSource
  void the_rules_reject_a_disk_that_only_omits_the_sync_of_directories(Case each) {
    Disk plain =
        new ForwardingDisk(new SimDisk(1, new SimClock(), SimDisk.Rules.BARE_WINDOWS)) {
          @Override
          public void syncDirectory(Path directory) {}
        };

    assertThatThrownBy(() -> each.run(plain)).hasStackTraceContaining("AccessDeniedException");
  }
}
