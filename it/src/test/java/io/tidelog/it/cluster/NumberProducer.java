package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.testkit.kafka.TestClients;
import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;

/**
 * A producer with its default configs, which writes 0, 1, 2 and so on to each partition of its own
 * topic. It does not wait for one batch before it sends the next. A transactional one writes {@link
 * #ABORTED} in some transactions and aborts them. It repeats a transaction that it had to abort.
 */
public abstract class NumberProducer implements AutoCloseable {
  public static final int PARTITIONS = 3;
  public static final long ABORTED = -1;

  /**
   * What a producer writes, and how fast.
   *
   * @param first the number that it writes in place of 0
   * @param pauseMs the time between two numbers
   * @param abortInterval it aborts one of this many transactions
   */
  public record Plan(long first, int pauseMs, int numbersPerTransaction, int abortInterval) {
    static final Plan BUSY = new Plan(0, 4, 10, 5);

    /** Leaves most of two processors to the nodes that start. */
    static final Plan CALM = new Plan(0, 40, 10, 5);
  }

  final String topic;
  volatile long acknowledged;
  volatile boolean isStopping;

  private NumberProducer(String topic) {
    this.topic = topic;
  }

  /** How many numbers all partitions have acknowledged. */
  public long acknowledged() {
    return acknowledged;
  }

  /** Returns after {@link #stop}, when all that was sent is acknowledged. Throws a fatal error. */
  public abstract void run() throws Exception;

  void stop() throws IOException {
    isStopping = true;
  }

  @Override
  public abstract void close();

  /** Kafka's Java client. */
  public static final class Java extends NumberProducer {
    private static final int MAX_UNACKNOWLEDGED = 1000;

    private final boolean isTransactional;
    private final Plan plan;
    private final KafkaProducer<String, String> producer;

    public Java(String bootstrap, String topic, boolean isTransactional, Plan plan) {
      super(topic);
      this.plan = plan;
      this.isTransactional = isTransactional;
      Map<String, Object> configs = new HashMap<>(Map.of("bootstrap.servers", bootstrap));
      if (isTransactional) {
        configs.put("transactional.id", topic);
      }
      producer = TestClients.producer(configs);
    }

    /** To all brokers together. */
    int requestsInFlight() {
      return producer.metrics().values().stream()
          .filter(metric -> metric.metricName().name().equals("requests-in-flight"))
          .mapToInt(metric -> ((Number) metric.metricValue()).intValue())
          .sum();
    }

    @Override
    public void run() throws Exception {
      if (isTransactional) {
        writeTransactions();
      } else {
        writeIdempotently();
      }
    }

    private void writeIdempotently() throws Exception {
      Queue<Future<?>> pending = new ArrayDeque<>();
      long sent = 0;
      long records = 0;
      while (!isStopping || !pending.isEmpty()) {
        if (!isStopping) {
          pending.addAll(send(plan.first + sent++));
        }
        while (!pending.isEmpty()
            && (isStopping
                || pending.element().isDone()
                || pending.size() >= MAX_UNACKNOWLEDGED * PARTITIONS)) {
          pending.remove().get();
          acknowledged = ++records / PARTITIONS;
        }
      }
    }

    private void writeTransactions() {
      retry(producer::initTransactions);
      long committed = 0;
      for (int count = 1; !isStopping; count++) {
        boolean commits = count % plan.abortInterval != 0;
        long beginNanos = System.nanoTime();
        producer.beginTransaction();
        try {
          for (int i = 0; i < plan.numbersPerTransaction; i++) {
            List<Future<?>> unused = send(commits ? plan.first + committed + i : ABORTED);
          }
          if (commits) {
            retry(producer::commitTransaction);
            committed += plan.numbersPerTransaction;
            acknowledged = committed;
            continue;
          }
          producer.flush();
        } catch (KafkaException e) {
          System.out.printf(
              "The producer of %s aborts a transaction after %d ms: %s%n",
              topic, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - beginNanos), e);
        }
        // This throws the error again if it was fatal.
        retry(producer::abortTransaction);
      }
    }

    private static void retry(Runnable call) {
      while (true) {
        try {
          call.run();
          return;
        } catch (TimeoutException unknown) {
          // The client allows only the same call now.
        }
      }
    }

    private List<Future<?>> send(long number) {
      List<Future<?>> results = new ArrayList<>();
      for (int partition = 0; partition < PARTITIONS; partition++) {
        results.add(producer.send(new ProducerRecord<>(topic, partition, null, "" + number)));
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(plan.pauseMs));
      return results;
    }

    @Override
    public void close() {
      isStopping = true;
      producer.close(Duration.ZERO);
    }
  }

  /** librdkafka, in a Python process whose log is in the given directory. */
  public static final class Librdkafka extends NumberProducer {
    private static final int SHOWN_LINES = 15;

    private final Path log;
    private final Process process;

    public Librdkafka(
        String bootstrap, String topic, boolean isTransactional, Plan plan, Path directory)
        throws IOException {
      super(topic);
      log = directory.resolve(topic + ".log");
      process =
          new ProcessBuilder(
                  "/usr/bin/python3",
                  "-B",
                  "src/test/python/number_producer.py",
                  bootstrap,
                  topic,
                  Integer.toString(PARTITIONS),
                  isTransactional ? "transactional" : "idempotent",
                  Long.toString(plan.first),
                  Integer.toString(plan.pauseMs),
                  Integer.toString(plan.numbersPerTransaction),
                  Integer.toString(plan.abortInterval))
              .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
    }

    @Override
    public void run() throws Exception {
      try (BufferedReader output = process.inputReader(UTF_8)) {
        output.lines().forEach(line -> acknowledged = Long.parseLong(line));
      }
      if (process.waitFor() != 0) {
        List<String> lines = Files.readAllLines(log);
        throw new IOException(
            "librdkafka exited with %d:%n%s"
                .formatted(
                    process.exitValue(),
                    String.join(
                        "\n",
                        lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size()))));
      }
    }

    @Override
    void stop() throws IOException {
      super.stop();
      process.getOutputStream().write('\n');
      process.getOutputStream().flush();
    }

    @Override
    public void close() {
      process.destroyForcibly();
    }
  }
}
