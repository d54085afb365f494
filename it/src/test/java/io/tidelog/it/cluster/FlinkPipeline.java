package io.tidelog.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Flink counts the numbers of each key, and writes through its exactly-once sink. */
final class FlinkPipeline extends Pipeline {
  private static final String INPUT = "numbers";

  private final Path checkpoints;
  private final KafkaProducer<String, String> producer;

  FlinkPipeline(Path root, String bootstrap) throws IOException, InterruptedException {
    super("flink", root, bootstrap);
    checkpoints = Files.createDirectory(root.resolve("checkpoints"));
    producer = TestClients.producer(bootstrap);
  }

  @Override
  void start() throws Exception {
    producer.partitionsFor(INPUT); // Flink's source does not create its topic.
    Files.writeString(
        root.resolve("config.yaml"),
        """
        parallelism.default: 2
        rest.bind-address: 127.0.0.1
        jobmanager.bind-host: 127.0.0.1
        taskmanager.bind-host: 127.0.0.1
        execution.checkpointing.interval: 1s
        execution.checkpointing.externalized-checkpoint-retention: RETAIN_ON_CANCELLATION
        execution.checkpointing.dir: %s
        %s
        """
            .formatted(
                checkpoints.toUri(),
                newestCheckpoint()
                    .map(path -> "execution.state-recovery.path: " + path.toUri())
                    .orElse("")));
    launch("io.tidelog.applications.CountingJob", bootstrap, INPUT, OUTPUT, root.toString());
  }

  /** A complete one is JOB/chk-N/_metadata, and N continues after a recovery. */
  private Optional<Path> newestCheckpoint() throws IOException {
    try (Stream<Path> files = Files.walk(checkpoints)) {
      return files
          .filter(file -> file.endsWith("_metadata"))
          .map(Path::getParent)
          .max(
              Comparator.comparingLong(
                  path -> Long.parseLong(path.getFileName().toString().replace("chk-", ""))));
    }
  }

  @Override
  void write(long number) throws Exception {
    String key = Long.toString(number % KEYS);
    producer.send(new ProducerRecord<>(INPUT, key, key + " " + number)).get();
  }

  @Override
  long numberIn(String value) {
    long number = Long.parseLong(value.split(" ", -1)[1]);
    assertThat(value).as("the count in Flink's state").endsWith(" " + (number / KEYS + 1));
    return number;
  }

  @Override
  public void close() {
    kill();
    producer.close(Duration.ZERO);
  }
}
