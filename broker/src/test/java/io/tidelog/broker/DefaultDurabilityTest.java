package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

/** One node without a setting for durability, and a power cut that takes all that is not synced. */
class DefaultDurabilityTest {
  private static final BrokerSettings SETTINGS =
      BrokerSettings.embedded(SimBroker.DIRECTORY)
          .with("offsets.topic.num.partitions", "1")
          .with("transaction.state.log.num.partitions", "1");
  private static final Map<TopicPartition, OffsetAndMetadata> OFFSETS =
      Map.of(new TopicPartition("plain", 0), new OffsetAndMetadata(1));
  private static final List<String> TRANSFERS = List.of("1", "2", "3");

  private final SimClock clock = new SimClock(System.currentTimeMillis());

  @Test
  void a_power_cut_keeps_acknowledged_records_committed_offsets_and_whole_transactions()
      throws Exception {
    try (TestBroker broker = start(SETTINGS, writeAndCutPower(SETTINGS));
        Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap(broker)))) {
      assertThat(committed(broker, "plain")).containsExactly("acknowledged");
      assertThat(offsets(admin, "reader")).isEqualTo(OFFSETS);
      // The coordinator writes the last markers again, if the cut came before them.
      while (hasOpenTransaction(broker, "debits") || hasOpenTransaction(broker, "credits")) {
        assertThat(Thread.interrupted()).as("timed out").isFalse();
        LockSupport.parkNanos(100_000);
      }
      assertThat(committed(broker, "debits")).isEqualTo(TRANSFERS);
      assertThat(committed(broker, "credits")).isEqualTo(TRANSFERS);
      assertThat(offsets(admin, "bank")).isEqualTo(OFFSETS);
    }
  }

  @Test
  void with_the_page_cache_the_same_cut_loses_an_acknowledged_record() throws Exception {
    BrokerSettings settings = SETTINGS.with("tidelog.durability", "page-cache");
    try (TestBroker broker = start(settings, writeAndCutPower(settings)).harmed()) {
      assertThat(committed(broker, "plain")).isEmpty();
    }
  }

  private SimDisk writeAndCutPower(BrokerSettings settings) throws Exception {
    SimDisk disk = new SimDisk(1);
    try (TestBroker broker = start(settings, disk);
        Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap(broker)));
        var bank = TestClients.producer(bootstrap(broker), Map.of("transactional.id", "bank"));
        var plain = TestClients.producer(bootstrap(broker), Map.of("acks", "1"))) {
      List.of("plain", "debits", "credits").forEach(broker::create);
      bank.initTransactions();
      ConsumerGroupMetadata group;
      try (var consumer = TestClients.consumer(bootstrap(broker), Map.of("group.id", "bank"))) {
        group = consumer.groupMetadata();
      }
      for (String transfer : TRANSFERS) {
        bank.beginTransaction();
        bank.send(new ProducerRecord<>("debits", transfer)).get();
        bank.send(new ProducerRecord<>("credits", transfer)).get();
        bank.sendOffsetsToTransaction(OFFSETS, group);
        bank.commitTransaction();
      }
      admin.alterConsumerGroupOffsets("reader", OFFSETS).all().get();
      plain.send(new ProducerRecord<>("plain", "acknowledged")).get();
      return disk.worstCrashImage();
    }
  }

  private TestBroker start(BrokerSettings settings, SimDisk disk) throws IOException {
    return TestBroker.startWithoutTestDurability(
        settings, SimBroker.around(disk, clock, SimBroker.background()), BrokerHooks.NONE);
  }

  private static boolean hasOpenTransaction(TestBroker broker, String name) {
    var view = broker.log(broker.topics().find(name).orElseThrow(), 0).view();
    return view.stable() < view.end();
  }

  private static String bootstrap(TestBroker broker) {
    return "127.0.0.1:" + broker.broker().port();
  }

  private static Map<TopicPartition, OffsetAndMetadata> offsets(Admin admin, String group)
      throws Exception {
    var stable = new ListConsumerGroupOffsetsOptions().requireStable(true);
    return admin.listConsumerGroupOffsets(group, stable).partitionsToOffsetAndMetadata().get();
  }

  private static List<String> committed(TestBroker broker, String name) throws IOException {
    Topic topic = broker.topics().find(name).orElseThrow();
    return ServedRecords.of(broker, topic).committed().values().stream()
        .map(line -> line.substring(line.lastIndexOf(' ') + 1))
        .toList();
  }
}
