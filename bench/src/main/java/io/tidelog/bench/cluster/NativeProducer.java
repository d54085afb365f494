package io.tidelog.bench.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.bench.cluster.Cluster.Topic;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** The default producer of librdkafka, in a process that runs {@code producer.py}. */
final class NativeProducer implements AutoCloseable {
  /**
   * @param duplicates the stored records beyond the first copy of each
   * @param lost the acknowledged records that a consumer does not get
   * @param rejected the records that the producer gave up
   */
  record Counts(long acknowledged, long duplicates, long lost, long rejected) {}

  private final Process process;

  private NativeProducer(Cluster cluster, Topic topic, String... task) throws IOException {
    List<String> command = new ArrayList<>(List.of("/usr/bin/python3", "-c", script()));
    command.addAll(List.of(cluster.nodes().bootstrap(), topic.name(), "" + topic.partitions()));
    command.addAll(List.of(task));
    process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }

  /** What happens while the producer writes. */
  interface Disturbance {
    void run() throws Exception;
  }

  /** Writes numbered records before, during and after the disturbance, and reads them back. */
  static Counts count(Cluster cluster, Topic topic, Disturbance disturbance) throws Exception {
    try (NativeProducer producer = new NativeProducer(cluster, topic, "count")) {
      producer.readLine();
      disturbance.run();
      producer.process.getOutputStream().close();
      long[] counts = producer.readNumbers();
      return new Counts(counts[0], counts[1], counts[2], counts[3]);
    }
  }

  /**
   * Writes as fast as it can. It fails unless the topic then has each record once.
   *
   * @param window the most records that are unacknowledged at a time
   */
  static double recordsPerSecond(Cluster cluster, Topic topic, int seconds, int window)
      throws Exception {
    try (NativeProducer producer =
        new NativeProducer(cluster, topic, "rate", "" + seconds, "" + window)) {
      long[] recordsAndRate = producer.readNumbers();
      cluster.requireRecords(topic, recordsAndRate[0]);
      cluster.requireInSync(topic);
      return (double) recordsAndRate[1];
    }
  }

  private static String script() throws IOException {
    try (InputStream text =
        Objects.requireNonNull(NativeProducer.class.getResourceAsStream("producer.py"))) {
      return new String(text.readAllBytes(), UTF_8);
    }
  }

  private long[] readNumbers() throws IOException {
    return Pattern.compile(" ").splitAsStream(readLine()).mapToLong(Long::parseLong).toArray();
  }

  private String readLine() throws IOException {
    String line = process.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IOException("the producer ended early; it needs Python's confluent-kafka");
    }
    return line;
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
