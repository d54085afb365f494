package io.tidelog.storage.tools.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.record.Compression;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.store.Damage;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.Produced;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A log with no records left, whose segment still holds a deleted batch of leader epoch 3. */
class EpochsCheckTest {
  private static final Path DATA = Path.of("/data");
  private static final Path EPOCHS = DATA.resolve("orders-0/leader-epoch-checkpoint");

  private final SimDisk disk = new SimDisk(1);

  @BeforeEach
  void deleteAllRecords() throws IOException {
    disk.createDirectories(DATA);
    try (Lab lab = Lab.open(disk, DATA, Map.of()).harmed()) {
      PartitionLog log = lab.orders();
      log.append(Produced.at(Compression.NONE, SimClock.START_MS), 3, AppendSource.CLIENT);
      log.append(Produced.at(Compression.NONE, SimClock.START_MS), 4, AppendSource.CLIENT);
      log.advanceStart(1);
      log.truncateTo(1);
    }
  }

  @Test
  void a_later_epoch_may_begin_at_the_log_end_offset() throws IOException {
    assertThat(new Damage(disk).bytes(EPOCHS)).asString().endsWith("4 1\n");
    assertThat(findings()).isEmpty();
  }

  @Test
  void an_earlier_epoch_at_the_log_end_offset_is_reported() throws IOException {
    new Damage(disk).write(EPOCHS, 0, "0\n1\n2 1\n".getBytes(StandardCharsets.US_ASCII));

    assertThat(findings()).extracting(Finding::kind).containsExactly(FindingKind.EPOCHS_WRONG);
  }

  private List<Finding> findings() throws IOException {
    return Verifier.verify(disk, DATA, VerifyOptions.deep()).atLeast(Severity.WARNING);
  }
}
