package io.tidelog.it;

import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.utils.Time;

/** Uses Kafka, a node of a cluster and a single node, so that the JVM can list their classes. */
final class ArchiveTraining {
  private ArchiveTraining() {}

  /** Takes a directory for the data. */
  public static void main(String[] arguments) {
    CompletableFuture.delayedExecutor(10, TimeUnit.MINUTES)
        .execute(() -> Runtime.getRuntime().halt(1));
    try {
      useKafka(Path.of(arguments[0], "kafka"));
      useTidelog(Path.of(arguments[0], "cluster"), true);
      useTidelog(Path.of(arguments[0], "single"), false);
      System.exit(0);
    } catch (Exception e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static KafkaNode node(Path data, int port) throws IOException {
    return KafkaNode.on(ChildJvm.java(), "", data, port, Ports.free()).with(KafkaProcess.quick());
  }

  private static void useKafka(Path data) throws Exception {
    int port = Ports.free();
    KafkaProcess.format(data, Map.of());
    KafkaRaftServer kafka =
        new KafkaRaftServer(new KafkaConfig(node(data, port).settings(), false), Time.SYSTEM);
    kafka.startup();
    runClients("127.0.0.1:" + port);
    kafka.shutdown();
  }

  private static void useTidelog(Path data, boolean isCluster) throws Exception {
    int port = Ports.free();
    KafkaProcess.format(data, Map.of());
    KafkaNode node =
        node(data, port)
            .with(
                Map.of(
                    "tidelog.cluster.enable",
                    Boolean.toString(isCluster),
                    "tidelog.registry.address",
                    "127.0.0.1:" + Ports.free(),
                    "tidelog.console.address",
                    "127.0.0.1:" + Ports.free(),
                    "tidelog.backup.location",
                    Path.of(data + "-backup").toUri().toString()));
    Path file = Files.writeString(Path.of(data + ".properties"), node.properties());
    Streams streams = Streams.ofProcess(Streams.ErrorOutput.REDIRECTED);
    CompletableFuture<Runnable> stop = new CompletableFuture<>();
    Thread server =
        new Thread(() -> Tidelog.run(streams, stop::complete, "serve", file.toString()));
    server.start();
    runClients("127.0.0.1:" + port);
    Tidelog.run(streams, action -> {}, "health", "-b", "127.0.0.1:" + port);
    stop.get().run();
    server.join();
  }

  private static void runClients(String bootstrap) throws Exception {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
        var producer = TestClients.producer(bootstrap, Map.of("transactional.id", "training"));
        var consumer =
            TestClients.consumer(
                bootstrap, Map.of("group.id", "training", "auto.offset.reset", "earliest"))) {
      admin.createTopics(List.of(new NewTopic("training", 1, (short) 1))).all().get();
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("training", "value")).get();
      producer.commitTransaction();
      consumer.subscribe(List.of("training"));
      consumer.poll(Duration.ofMinutes(1));
      consumer.commitSync();
    }
  }
}
