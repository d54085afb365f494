package io.tidelog.bench.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.bench.cluster.ClusterResults.Measured;
import io.tidelog.bench.cluster.Contenders.Broker;
import io.tidelog.bench.cluster.Contenders.Contender;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.server.Durability;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterResultsTest {
  private static final Contender TIDELOG = new Contender(Broker.TIDELOG, Durability.PAGE_CACHE);
  private static final Contender SYNCING = new Contender(Broker.TIDELOG, Durability.FSYNC);
  private static final Contender KAFKA = new Contender(Broker.KAFKA, Durability.PAGE_CACHE);

  @TempDir Path directory;
  private final ClusterOptions options = new ClusterOptions();
  private ClusterResults results;

  @BeforeEach
  void begin() {
    results = new ClusterResults(directory.resolve("run"), options, Map.of());
  }

  private void add(String load, Contender broker, int pair, double cpu, String... faults)
      throws IOException {
    Sample sample = new Sample().with(ClusterRun.RECORD_CPU, cpu);
    results.add(new Measured(load, broker, pair, sample, List.of(faults), ""));
  }

  @Test
  void an_invalid_sample_is_reported_and_its_pair_is_left_out() throws IOException {
    add("steady", TIDELOG, 1, 10);
    add("steady", KAFKA, 1, 1000, "too slow");
    add("steady", KAFKA, 2, 40);
    add("steady", TIDELOG, 2, 20);

    assertThat(results.rows()).map(Comparison::ratios).containsExactly(List.of(0.5));
    assertThat(results.areAllValid()).isFalse();
    assertThat(directory.resolve("run.md")).content().contains("steady, Kafka 1: too slow");
  }

  @Test
  void a_sample_is_in_the_file_before_its_pair_is_complete() throws IOException {
    add("steady", TIDELOG, 1, 17);

    assertThat(directory.resolve("run.md"))
        .content()
        .contains("| steady-page-cache | CPU, us/record | 17.00");
  }

  @Test
  void one_sample_of_kafka_is_the_peer_of_both_modes() throws IOException {
    add("keyed", SYNCING, 1, 50);
    add("keyed", KAFKA, 1, 100);
    add("keyed", TIDELOG, 1, 25);

    assertThat(results.rows())
        .map(row -> row.load() + " " + row.ratio())
        .containsExactly("keyed-fsync 0.5", "keyed-page-cache 0.25");
  }

  @Test
  void on_the_volume_the_peer_of_fsync_is_a_kafka_that_syncs() throws IOException {
    options.usesVolume = true;
    add("keyed", SYNCING, 1, 50);
    add("keyed", KAFKA, 1, 100);
    add("keyed", new Contender(Broker.KAFKA, Durability.FSYNC), 1, 500);

    assertThat(results.rows()).map(Comparison::ratio).containsExactly(0.1);
  }

  @Test
  void another_checkout_is_compared_in_the_same_mode() throws IOException {
    options.beside = Optional.of(directory);
    add("keyed", SYNCING, 1, 50);
    add("keyed", new Contender(Broker.BASELINE, Durability.PAGE_CACHE), 1, 25);
    add("keyed", new Contender(Broker.BASELINE, Durability.FSYNC), 1, 200);

    assertThat(results.rows())
        .map(row -> row.figure().against() + " " + row.ratio())
        .containsExactly("BASELINE 0.25");
  }

  @Test
  void growth_compares_the_sizes_of_one_cluster() throws IOException {
    add("partitions-300-busy", TIDELOG, 1, 100);
    add("partitions-3000-busy", TIDELOG, 1, 150);

    assertThat(results.rows()).hasSize(1);
    assertThat(results.rows().get(0).ratio()).isEqualTo(1.5);
    assertThat(results.rows().get(0).isMet()).isFalse();
  }

  @Test
  void a_rate_that_is_too_low_or_too_high_is_a_fault() {
    Clients.Window window = new Clients.Window(10);

    window.requireRate("records", 990, 100);
    window.requireRate("records", 900, 100);
    window.requireRate("records", 1100, 100);

    assertThat(window.faults)
        .containsExactly(
            "90 records a second instead of 100", "110 records a second instead of 100");
  }
}
