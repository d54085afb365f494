package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.tools.verify.VerifyReport;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a healthy Kafka of another version or mode leaves gets notes at most, and no repair. */
class HealthyKafkaDirectoryTest {
  private static final Path DATA = SmallDirectory.DATA;

  private final SimDisk disk = new SimDisk(1, new SimClock());
  private final Map<Path, byte[]> changes = new HashMap<>();

  @AfterEach
  void close() throws IOException {
    disk.close();
  }

  private void put(String name, String text) {
    changes.put(DATA.resolve(name), text == null ? null : text.getBytes(StandardCharsets.UTF_8));
  }

  private VerifyReport requireHealthy() throws IOException {
    VerifyReport report = SmallDirectory.verify(disk);
    assertThat(report.isSound()).as("%s", report.findings()).isTrue();
    assertThat(SmallDirectory.repair(disk).plan().isSound()).isTrue();
    return report;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "cluster.id=5L6g3nShT-eMCtK--X86sw\n"})
  void a_zookeeper_directory_without_topic_ids_is_valid(String clusterId) throws IOException {
    put(
        "meta.properties",
        "#\n#Mon Jan 06 10:00:00 UTC 2020\nversion=0\nbroker.id=1\n" + clusterId);
    put(".kafka_cleanshutdown", "");
    put("orders-0/partition.metadata", null);
    put("orders-1/partition.metadata", null);
    SmallDirectory.make().writeTo(disk, changes);

    assertThat(requireHealthy().findings())
        .extracting(Finding::kind)
        .containsExactlyInAnyOrder(FindingKind.ZOOKEEPER_DIRECTORY, FindingKind.MARKER_ODD);
    assertThat(Verifier.verify(disk, DATA.resolve("orders-0"), VerifyOptions.batches()).isSound())
        .isTrue();
  }

  @Test
  void a_partition_copied_out_of_its_directory_needs_no_topic_id() throws IOException {
    put("orders-1/partition.metadata", null);
    SmallDirectory.make().writeTo(disk, changes);
    Path copy = Path.of("/copy/orders-1");
    disk.createDirectories(copy.getParent());
    disk.rename(DATA.resolve("orders-1"), copy);

    assertThat(Verifier.verify(disk, copy, VerifyOptions.batches()).findings())
        .extracting(Finding::kind)
        .containsExactly(FindingKind.TOPIC_ID_ABSENT);
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "0\n1\ndeleted 0 7\n"})
  void a_broker_without_partitions_has_empty_or_outdated_checkpoints(String highWatermarks)
      throws IOException {
    put("meta.properties", "version=0\nbroker.id=1\n");
    put(".kafka_cleanshutdown", "");
    put("recovery-point-offset-checkpoint", "0\n0\n");
    put("log-start-offset-checkpoint", "");
    put("replication-offset-checkpoint", highWatermarks);
    disk.createDirectories(DATA);
    for (Map.Entry<Path, byte[]> file : changes.entrySet()) {
      SmallDirectory.write(disk, file.getKey(), file.getValue());
    }

    requireHealthy();
  }

  @Test
  void a_replica_that_is_moving_to_this_directory_is_in_its_checkpoints() throws IOException {
    SmallDirectory.make().writeTo(disk, changes);
    disk.rename(
        DATA.resolve("orders-1"), DATA.resolve("orders-1.0123456789abcdef0123456789abcdef-future"));

    requireHealthy();
  }
}
