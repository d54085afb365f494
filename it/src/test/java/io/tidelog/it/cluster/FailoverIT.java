package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.ProcessCluster.Program;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Kills leaders under the default timeouts. It prints the producer's waits, and asserts none. */
@Tag("long")
@Tag("cluster")
class FailoverIT {
  private static final int KILLS = 6;
  private static final Pattern FENCED = Pattern.compile("Fencing broker (\\d): its heartbeat");

  @Test
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  void a_killed_leader_is_found_by_its_closed_port_also_if_it_was_the_active_controller(
      @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path root) throws Exception {
    try (ProcessCluster cluster = new ProcessCluster(root, 3, Map.of("min.insync.replicas", "2"))) {
      cluster.start(Program.TIDELOG, 1, 2, 3);
      List<String> killed = new ArrayList<>();
      for (int round = 0; round < KILLS; round++) {
        int active = cluster.admin().describeMetadataQuorum().quorumInfo().get().leaderId();
        int victim = round % 2 == 0 ? active : active % 3 + 1;
        ClusterPartition partition =
            ClusterPartition.create(
                cluster, "round" + round, Map.of(), victim, victim % 3 + 1, (victim + 1) % 3 + 1);
        try (KafkaProducer<String, String> producer = TestClients.producer(cluster.bootstrap())) {
          producer.send(new ProducerRecord<>(partition.topic(), "before")).get();
          long start = System.nanoTime();
          cluster.kill(victim);
          producer.send(new ProducerRecord<>(partition.topic(), "after")).get();
          System.out.printf(
              "The producer waited %d ms after the kill of %s%n",
              TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start),
              victim == active ? "the active controller" : "a standby controller");
        }
        killed.add(Integer.toString(victim));
        assertThat(partition.values()).containsExactly("before", "after");
        cluster.start(Program.TIDELOG, victim);
        partition.awaitIsr(1, 2, 3);
      }

      String logs = cluster.log(1) + cluster.log(2) + cluster.log(3);
      assertThat(FENCED.matcher(logs).results().map(match -> match.group(1)))
          .containsExactlyInAnyOrderElementsOf(killed);
    }
  }
}
