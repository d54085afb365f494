package io.tidelog.cli.groups;

import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.SerializationException;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;

/** One node or three, with real consumers of one group protocol. A group has its topic's name. */
final class Applications implements AutoCloseable {
  static final String POISON = "poison";

  final List<Broker> nodes = new ArrayList<>();
  final String protocol;
  final Admin admin;
  final KafkaProducer<String, String> producer;
  private final int port;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final CountDownLatch stopped = new CountDownLatch(1);
  private final Map<String, Boolean> running = new ConcurrentHashMap<>();

  Applications(Path directory, int count, String protocol) throws Exception {
    this.protocol = protocol;
    this.port = Ports.firstOfFree(6);
    List<Future<Broker>> starting = new ArrayList<>();
    for (int id = 1; id <= count; id++) {
      BrokerSettings settings = settings(directory, id, count);
      starting.add(threads.submit(() -> Broker.start(settings)));
    }
    for (Future<Broker> node : starting) {
      nodes.add(node.get());
    }
    admin = Admin.create(Map.of("bootstrap.servers", address(1)));
    producer = TestClients.producer(address(1), Map.of("client.id", "till", "linger.ms", 0));
  }

  String address(int number) {
    return "127.0.0.1:" + (port + number - 1);
  }

  private BrokerSettings settings(Path directory, int id, int count) {
    Map<String, String> settings = new HashMap<>();
    settings.put("node.id", "" + id);
    settings.put("log.dirs", directory.resolve("node-" + id).toString());
    settings.put("listeners", "PLAINTEXT://" + address(id));
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    settings.put("super.users", count > 1 ? "User:ANONYMOUS" : "User:admin");
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("transaction.state.log.num.partitions", "1");
    settings.put("group.initial.rebalance.delay.ms", "0");
    settings.put("group.consumer.min.heartbeat.interval.ms", "200");
    settings.put("group.consumer.heartbeat.interval.ms", "200");
    settings.put("group.consumer.assignment.interval.ms", "0");
    if (count > 1) {
      settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk");
      settings.put("process.roles", "broker,controller");
      settings.merge("listeners", ",CONTROLLER://" + address(3 + id), String::concat);
      settings.put("controller.listener.names", "CONTROLLER");
      settings.put(
          "controller.quorum.voters",
          "1@%s,2@%s,3@%s".formatted(address(4), address(5), address(6)));
      settings.put("controller.quorum.fetch.timeout.ms", "30000");
      settings.put("broker.session.timeout.ms", "30000");
    }
    return BrokerSettings.of(settings);
  }

  CommandRun run(String... command) {
    return CommandRun.of(withAddress(command));
  }

  String[] withAddress(String... command) {
    return Stream.concat(Stream.of(command), Stream.of("-b", address(1))).toArray(String[]::new);
  }

  void create(NewTopic... topics) throws Exception {
    admin.createTopics(List.of(topics)).all().get();
  }

  NewTopic topic(String name, int partitions) {
    return new NewTopic(name, partitions, (short) nodes.size());
  }

  void write(String topic, int partition, int count, String value) {
    for (int i = 0; i < count; i++) {
      var unused = producer.send(new ProducerRecord<>(topic, partition, null, value));
    }
    producer.flush();
  }

  void commit(String name, int partition, long offset) throws Exception {
    var offsets = Map.of(new TopicPartition(name, partition), new OffsetAndMetadata(offset));
    admin.alterConsumerGroupOffsets(name, offsets).all().get();
  }

  /** Returns true if the test has ended meanwhile. */
  boolean work(long ms) {
    try {
      return stopped.await(ms, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      return true;
    }
  }

  void every(long ms, Runnable step) {
    threads.execute(() -> {
      while (!work(ms)) {
        step.run();
      }
    });
  }

  void consume(
      String name,
      Map<String, Object> configs,
      BiConsumer<KafkaConsumer<String, String>, ConsumerRecords<String, String>> handler) {
    consume(name, configs, consumer -> consumer.subscribe(List.of(name)), handler);
  }

  /** Like many applications, it goes on after an exception, unless it was fenced. */
  void consume(
      String name,
      Map<String, Object> configs,
      Consumer<KafkaConsumer<String, String>> start,
      BiConsumer<KafkaConsumer<String, String>, ConsumerRecords<String, String>> handler) {
    Map<String, Object> all = new HashMap<>();
    all.put("bootstrap.servers", address(1));
    all.put("group.id", name);
    all.put("client.id", name + "-" + running.size());
    all.put("group.protocol", protocol);
    all.put("auto.offset.reset", "earliest");
    all.put("enable.metrics.push", false);
    all.put("auto.commit.interval.ms", 300);
    if (protocol.equals("classic")) {
      all.put("heartbeat.interval.ms", 200);
    }
    all.putAll(configs);
    Deserializer<String> values =
        (topic, bytes) -> {
          if (bytes.length == POISON.length()) {
            throw new SerializationException("Unknown magic byte!");
          }
          return "";
        };
    String key = name + " " + running.size();
    running.put(key, true);
    threads.execute(() -> {
      var consumer = new KafkaConsumer<>(all, new StringDeserializer(), values);
      start.accept(consumer);
      while (running.get(key) && !work(0)) {
        try {
          handler.accept(consumer, consumer.poll(Duration.ofMillis(200)));
        } catch (FencedInstanceIdException e) {
          // A classic consumer that polls again starts a second heartbeat thread. Its close()
          // wakes only one of the two, and may then wait for the other for ever.
          break;
        } catch (KafkaException e) {
          work(200);
        }
      }
      consumer.close(CloseOptions.timeout(Duration.ofSeconds(work(0) ? 0 : 30)));
    });
  }

  void stop(String name) {
    running.replaceAll((key, runs) -> runs && !key.startsWith(name + " "));
  }

  @Override
  public void close() throws IOException {
    stopped.countDown();
    threads.shutdown();
    await().atMost(Duration.ofMinutes(1)).until(threads::isTerminated);
    producer.close(Duration.ZERO);
    admin.close(Duration.ZERO);
    for (Broker node : nodes) {
      node.closeWithoutHandover();
    }
  }
}
