package io.tidelog.it.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.BrokerProcess;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** The broker or the cluster that the clients of the matrix use, and the script that they write. */
final class MatrixBroker implements AutoCloseable {
  private static final String[] SETTINGS = {
    "group.initial.rebalance.delay.ms=0",
    "group.min.session.timeout.ms=1000",
    "group.consumer.heartbeat.interval.ms=500",
    "group.consumer.min.heartbeat.interval.ms=500",
    "group.streams.heartbeat.interval.ms=500",
    "group.streams.min.heartbeat.interval.ms=500",
    "group.streams.session.timeout.ms=2000",
    "group.streams.min.session.timeout.ms=2000",
    "group.streams.initial.rebalance.delay.ms=0",
    "offsets.topic.num.partitions=5"
  };

  private static final int CLUSTER_NODES = 3;

  private final BrokerProcess process;
  private final Path directory;
  private final List<Path> replicas;
  private final List<ScriptRecord> script =
      Script.recordsBefore(Instant.now().minusSeconds(60).toEpochMilli());

  /** Null with one node. */
  private MetadataBarrier barrier;

  private MatrixBroker(BrokerProcess process, Path directory, List<Path> replicas)
      throws IOException {
    this.process = process;
    this.directory = directory;
    this.replicas = replicas;
    Script.write(scriptFile(), script);
  }

  static MatrixBroker start(Path directory) throws IOException {
    Path data = directory.resolve("data");
    return new MatrixBroker(
        BrokerProcess.start(BrokerProcess.Options.of(data).with(SETTINGS)),
        directory,
        List.of(data));
  }

  /** Three nodes with the defaults of {@code tidelog cluster up}: three replicas, two in sync. */
  static MatrixBroker startCluster(Path directory) throws IOException {
    Path data = directory.resolve("data");
    BrokerProcess.Options options =
        BrokerProcess.Options.of(data)
            .withJvm("-Xmx512m")
            .onPort(Ports.firstOfFree(2 * CLUSTER_NODES))
            .with(SETTINGS);
    MatrixBroker cluster =
        new MatrixBroker(
            BrokerProcess.startCluster(CLUSTER_NODES, options),
            directory,
            IntStream.rangeClosed(1, CLUSTER_NODES)
                .mapToObj(id -> data.resolve("node-" + id))
                .toList());
    cluster.barrier = new MetadataBarrier(cluster.bootstrap(), CLUSTER_NODES);
    return cluster;
  }

  /** The addresses of all nodes, by id from 1, with commas between them. */
  String bootstrap() {
    return IntStream.range(0, replicas.size())
        .mapToObj(i -> "127.0.0.1:" + (process.port() + i))
        .collect(Collectors.joining(","));
  }

  /** What a client's process needs in its environment. */
  Map<String, String> environment() {
    return barrier == null ? Map.of() : Map.of(JavaClient.BARRIER_PORT, "" + barrier.port());
  }

  Path scriptFile() {
    return directory.resolve("script.tsv");
  }

  /** Runs a client's rows, checks what it wrote on each node, and prints a line MATRIX. */
  void pass(ClientProgram client) throws IOException, InterruptedException {
    MatrixClients.requireInstalled(client);
    long began = System.nanoTime();
    String nameAndVersion = client.run(this, directory);
    for (String codec : Script.CODECS) {
      if (client.rows().contains("produce-" + codec)) {
        checkWritten(client, codec);
      }
    }
    System.out.printf(
        "MATRIX %s%s: %s: %d rows passed (%d s)%n",
        nameAndVersion,
        replicas.size() == 1 ? "" : ", " + replicas.size() + " nodes",
        String.join(", ", client.rows()),
        client.rows().size(),
        (System.nanoTime() - began) / 1_000_000_000);
  }

  private void checkWritten(ClientProgram client, String codec) throws IOException {
    for (Path data : replicas) {
      WrittenLog log = WrittenLog.of(data, client.topic(codec));
      log.assertCompressedWith(codec);
      if (client.records() == ClientProgram.Records.OF_SCRIPT) {
        assertThat(log.records()).as("%s %s in %s", client, codec, data).isEqualTo(script);
      }
    }
  }

  int stop() throws InterruptedException {
    return process.stop();
  }

  @Override
  public void close() throws IOException {
    process.close();
    if (barrier != null) {
      barrier.close();
    }
  }
}
