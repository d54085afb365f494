package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.Ports;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

class EmbeddedTidelogTest {
  @Test
  void the_builders_topics_exist_with_their_partitions_and_configs() throws Exception {
    ClassLoader before = Thread.currentThread().getContextClassLoader();
    var orders = new ConfigResource(ConfigResource.Type.TOPIC, "orders");
    var node = new ConfigResource(ConfigResource.Type.BROKER, "1");
    try (var broker =
            EmbeddedTidelog.builder()
                .setting("node.id", "1")
                .topic("orders", 3, Map.of("retention.ms", "1234"))
                .start();
        Admin admin = Clients.admin(broker)) {
      broker.createTopic("later", 2);
      broker.createTopic("later", 2);

      var topics = admin.describeTopics(List.of("orders", "later")).allTopicNames().get();
      assertThat(topics.get("orders").partitions()).hasSize(3);
      assertThat(topics.get("later").partitions()).hasSize(2);
      // Describing a broker loads classes by name, through the context class loader.
      var configs = admin.describeConfigs(List.of(orders, node)).all().get();
      assertThat(configs.get(orders).get("retention.ms").value()).isEqualTo("1234");
      assertThat(configs.get(node).get("group.initial.rebalance.delay.ms").value()).isEqualTo("0");
      assertThat(admin.describeCluster().clusterId().get()).isEqualTo(broker.clusterId());
      assertThatIllegalArgumentException()
          .isThrownBy(() -> broker.createTopic("later", 5))
          .withMessage("Cannot create topic later with 5 partitions: it exists with 2.");
    }
    assertThat(Thread.currentThread().getContextClassLoader()).isSameAs(before);
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void the_lock_returns_after_the_test_has_read_its_file() throws Exception {
    try (var broker = EmbeddedTidelog.start()) {
      Path lock = broker.dataDirectory().resolve(".lock");
      String pid = Long.toString(ProcessHandle.current().pid());
      assertThat(Files.readString(lock)).startsWith(pid + " ");

      Pattern held =
          Pattern.compile("WRITE %s \\S+:%s ".formatted(pid, Files.getAttribute(lock, "unix:ino")));
      while (!held.matcher(Files.readString(Path.of("/proc/locks"))).find()) {
        assertThat(Thread.interrupted()).as("the test timed out").isFalse();
        Thread.yield();
      }
      broker.createTopic("orders", 1);
    }
  }

  /** A process that has come and gone leaves its clean-shutdown marker. */
  @Test
  @EnabledOnOs(OS.LINUX)
  void a_broker_whose_directory_was_entered_stops_and_can_restart() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("orders").start()) {
      broker.send("orders", "first");
      broker.advanceClock(Duration.ofHours(1));
      assertThat(broker.isRunning()).isTrue();

      Files.writeString(
          broker.dataDirectory().resolve(".kafka_cleanshutdown"),
          "{\"version\":0,\"brokerEpoch\":-1}");
      while (broker.isRunning() && !Thread.currentThread().isInterrupted()) {
        Thread.yield();
      }
      assertThatThrownBy(() -> broker.send("orders", "second"))
          .hasMessageContaining("another process opened it");

      broker.restart();
      assertThat(broker.records("orders")).hasSize(1);
    }
  }

  @Test
  void a_user_that_a_test_has_created_does_not_stop_a_restart() throws Exception {
    try (var broker = EmbeddedTidelog.start();
        Admin admin = Clients.admin(broker)) {
      var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      admin
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion("alice", credential, "secret")))
          .all()
          .get();

      broker.restart();

      assertThat(admin.describeUserScramCredentials().users().get()).containsExactly("alice");
    }
  }

  @Test
  void the_temporary_directory_is_private_and_close_deletes_it() throws Exception {
    EmbeddedTidelog broker = EmbeddedTidelog.start();
    Path scratch = broker.dataDirectory().getParent();
    assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(scratch)))
        .isEqualTo("rwx------");

    broker.close();
    broker.close();

    assertThat(scratch).doesNotExist();
    assertThatIllegalStateException().isThrownBy(broker::restart).withMessageContaining("closed");
  }

  @Test
  void a_given_directory_and_port_serve_the_same_records_again(@TempDir Path directory)
      throws Exception {
    int port = Ports.free();
    var builder = EmbeddedTidelog.builder().dataDirectory(directory).port(port).topic("kept");
    try (var broker = builder.start()) {
      assertThat(broker.bootstrapServers()).isEqualTo("127.0.0.1:" + port);
      Clients.write(broker, "kept", "a");
    }
    try (var broker = builder.start()) {
      assertThat(Clients.read(broker, "kept")).containsExactly("a");
    }
  }

  @Test
  void only_a_directory_of_its_own_keeps_the_page_cache(@TempDir Path directory) throws Exception {
    try (var own = EmbeddedTidelog.builder().topic("t").start();
        var given = EmbeddedTidelog.builder().dataDirectory(directory).topic("t").start()) {
      assertThat(durabilityOf(own)).isEqualTo("page-cache");
      assertThat(durabilityOf(given)).isEqualTo("fsync");
    }
  }

  private static String durabilityOf(EmbeddedTidelog broker) throws Exception {
    ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "t");
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()))) {
      var configs = admin.describeConfigs(List.of(topic)).all().get();
      return configs.get(topic).get("tidelog.durability").value();
    }
  }

  @Test
  void a_producer_continues_across_a_restart_and_a_crash() throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("t").start();
        var producer = Clients.producer(broker)) {
      Path cleanShutdown = broker.dataDirectory().resolve(".kafka_cleanshutdown");
      String address = broker.bootstrapServers();
      producer.send(new ProducerRecord<>("t", "a")).get();

      broker.stop();
      assertThat(cleanShutdown).exists();
      assertThatIllegalStateException()
          .isThrownBy(() -> broker.advanceClock(Duration.ZERO))
          .withMessageContaining("restart()");
      broker.restart();
      producer.send(new ProducerRecord<>("t", "b")).get();

      broker.crash();
      assertThat(broker.isRunning()).isFalse();
      assertThat(cleanShutdown).doesNotExist();
      broker.restart();

      assertThat(producer.send(new ProducerRecord<>("t", "c")).get().offset()).isEqualTo(2);
      assertThat(broker.bootstrapServers()).isEqualTo(address);
      assertThat(Clients.read(broker, "t")).containsExactly("a", "b", "c");
    }
  }

  @Test
  void bad_options_are_rejected_with_their_cause(@TempDir Path directory) {
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().setting("num.partitions", "many")::start)
        .withMessageContainingAll("num.partitions", "many");
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().dataDirectory(directory).topic("no spaces")::start)
        .withMessageStartingWith("Cannot create topic no spaces: ");

    // The failed startup has released the directory.
    try (var first = EmbeddedTidelog.builder().dataDirectory(directory).start()) {
      assertThatThrownBy(EmbeddedTidelog.builder().port(first.port())::start)
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining(Integer.toString(first.port()));
      assertThatThrownBy(EmbeddedTidelog.builder().dataDirectory(directory)::start)
          .isInstanceOf(UncheckedIOException.class)
          .hasMessageContaining(directory.toString());
    }
  }

  @Test
  void a_restart_changes_settings_and_keeps_the_ports_of_the_given_listeners() throws Exception {
    int other = Ports.free();
    try (var broker =
        EmbeddedTidelog.builder()
            .setting(
                "listeners",
                "CONTROLLER://localhost:0,OTHER://127.0.0.1:%d,PLAINTEXT://localhost:0"
                    .formatted(other))
            .setting("listener.security.protocol.map", "OTHER:PLAINTEXT")
            .nodeSetting(1, "num.partitions", "2")
            .start()) {
      String address = broker.bootstrapServers();
      for (String name : List.of("num.partitions", "listeners", "log.dir")) {
        assertThatIllegalArgumentException()
            .isThrownBy(() -> broker.restart(Map.of(name, "many")))
            .withMessageContaining(name);
      }
      assertThat(broker.isRunning()).isTrue();

      broker.restart(Map.of("num.partitions", "5"));
      assertThatThrownBy(() -> broker.restart(Map.of("authorizer.class.name", "no.Such")))
          .hasMessageContaining("authorizer.class.name");
      broker.restart();

      assertThat(broker.bootstrapServers()).startsWith("localhost:").isEqualTo(address);
      try (var producer = Clients.producer(broker, "bootstrap.servers", "127.0.0.1:" + other)) {
        assertThat(producer.partitionsFor("new")).hasSize(5);
      }
    }
  }

  @Test
  void contradictory_options_are_rejected(@TempDir Path directory) {
    assertThatIllegalArgumentException()
        .isThrownBy(
            EmbeddedTidelog.builder().setting("log.dir", "a").dataDirectory(directory)::start)
        .withMessage("Use either log.dir or dataDirectory().");
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().setting("log.dirs", "a,b")::start)
        .withMessage("Invalid log.dirs=a,b: expected one directory.");
    String plain = "PLAINTEXT://localhost:1";
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().setting("listeners", plain).user("a", "b")::start)
        .withMessageContainingAll("listeners", "SASL_PLAINTEXT");
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().setting("listeners", plain).port(2)::start)
        .withMessageContainingAll("listeners", "also given as 2");
    assertThatIllegalArgumentException()
        .isThrownBy(EmbeddedTidelog.builder().nodeSetting(2, "broker.rack", "a")::start)
        .withMessage("Invalid node id 2: expected 1 to 1.");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> EmbeddedTidelog.builder().nodeSetting(1, "log.dir", "a"))
        .withMessageContaining("log.dir");
  }

  @Test
  void warnings_reach_the_system_logger_but_the_noise_of_a_crash_does_not() throws Exception {
    List<String> lines = new CopyOnWriteArrayList<>();
    Handler collector =
        new Handler() {
          @Override
          public void publish(LogRecord line) {
            lines.add(line.getLevel() + " " + line.getMessage());
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    Logger logger = Logger.getLogger("tidelog");
    logger.addHandler(collector);
    try (var broker = EmbeddedTidelog.builder().setting("no.such", "1").topic("t").start()) {
      Clients.write(broker, "t", "a");
      broker.crash();
    } finally {
      logger.removeHandler(collector);
    }
    assertThat(lines).singleElement().asString().startsWith("WARNING").contains("no.such");
  }
}
