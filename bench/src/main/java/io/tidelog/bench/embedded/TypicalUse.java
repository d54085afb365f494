package io.tidelog.bench.embedded;

import io.tidelog.bench.load.Serving;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.Server;
import io.tidelog.embedded.EmbeddedTidelog;
import java.io.File;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * What a user's test does: start, create a topic, produce 1,000 records, consume them in a group,
 * commit, stop.
 */
public final class TypicalUse {
  public static final Figure TIME = Figure.of("time", "ms").atMost(0.75);

  private static final int RECORDS = 1000;
  private static final String TOPIC = "orders";

  private TypicalUse() {}

  /** With a broker process, and clients in this JVM. */
  public static Subject ofProcess(Path launcher) {
    Server server =
        new ConfiguredTidelog(
            launcher, node -> node.with(Map.of("group.initial.rebalance.delay.ms", "0")));
    return () -> {
      try (Scratch scratch = new Scratch();
          RunningServer running = RunningServer.startNew(server, scratch.folder("run"))) {
        Serving.of(running, Plan.FULL).close();
        use("127.0.0.1:" + running.port());
        running.stop();
        return new Sample().with(TIME, (System.nanoTime() - running.startedNs()) / 1e6);
      }
    };
  }

  /** With the embedded broker of the launcher's checkout, and clients, in a new JVM. */
  public static Subject ofEmbedded(Path java, Path launcher) throws IOException {
    Path built = launcher.resolveSibling("embedded/target");
    try (DirectoryStream<Path> jars =
        Files.newDirectoryStream(built, "tidelog-embedded*{[0-9],SNAPSHOT}.jar")) {
      String classPath =
          jars.iterator().next() + File.pathSeparator + System.getProperty("java.class.path");
      return () ->
          new Sample().with(TIME, EmbeddedBench.timesMs(java, classPath, TypicalUse.class).get(0));
    }
  }

  /** Runs it with an embedded broker, and prints the milliseconds. */
  public static void main(String[] args) throws Exception {
    long begun = System.nanoTime();
    try (EmbeddedTidelog broker = EmbeddedTidelog.start()) {
      use(broker.bootstrapServers());
    }
    System.out.println((System.nanoTime() - begun) / 1e6);
  }

  private static void use(String address) throws Exception {
    Map<String, Object> settings =
        Map.of("bootstrap.servers", address, "group.id", "test", "auto.offset.reset", "earliest");
    try (Admin admin = Admin.create(settings)) {
      admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all().get();
    }
    try (var producer =
        new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
      for (int i = 0; i < RECORDS; i++) {
        Future<?> unused = producer.send(new ProducerRecord<>(TOPIC, "order " + i));
      }
    }
    try (var consumer =
        new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
      consumer.subscribe(List.of(TOPIC));
      for (int left = RECORDS; left > 0; ) {
        int count = consumer.poll(Duration.ofSeconds(30)).count();
        if (count == 0) {
          throw new IOException(left + " records did not arrive");
        }
        left -= count;
      }
      consumer.commitSync();
    }
  }
}
