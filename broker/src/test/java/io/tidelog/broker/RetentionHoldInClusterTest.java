package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;

class RetentionHoldInClusterTest {
  @Test
  void a_broker_without_its_retention_setting_waits_for_a_dynamic_default() throws IOException {
    try (ScriptedCluster cluster = new ScriptedCluster(Map.of("log.retention.hours", "720"))) {
      cluster.create("ledger", 2, 1);
      cluster.stop();
      cluster.unset("log.retention.hours");
      cluster.start();
      Topic ledger = cluster.cache().find("ledger").orElseThrow();
      PartitionLog log = ledger.partition(0).orElseThrow().log();
      assertThat(log.settings().retentionMs()).isEqualTo(-1);
      assertThat(cluster.cache().whyRetentionWaits()).hasSize(1);

      cluster.configure(ConfigResource.Type.BROKER, "", "log.retention.ms", "1000");
      assertThat(log.settings().retentionMs()).isEqualTo(1000);
      assertThat(cluster.cache().whyRetentionWaits()).isEmpty();
    }
  }
}
