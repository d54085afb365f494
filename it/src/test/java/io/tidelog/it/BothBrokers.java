package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.AbstractRequest;
import org.awaitility.Awaitility;

/**
 * Kafka and Tidelog side by side, asked the same: their answers are compared field by field, but
 * for what is drawn by chance (ids of topics and sessions) and ports.
 */
final class BothBrokers implements AutoCloseable {
  private static final Pattern NEW_ID =
      Pattern.compile("topicId=(?!id of |AAAAAAAAAAAAAAAAAAAAAA)[^,)]{22}");
  private static final Pattern SESSION = Pattern.compile("sessionId=[1-9][0-9]*");
  private static final Pattern PORT = Pattern.compile("port=[0-9]+");

  private final BrokerProcess tidelog;
  private final Side there;
  private final Side here;

  private BothBrokers(String kafka, BrokerProcess tidelog) {
    this.tidelog = tidelog;
    this.there = new Side(kafka, new HashMap<>());
    this.here = new Side(tidelog.bootstrap(), new HashMap<>());
  }

  static BothBrokers start(Path directory) throws Exception {
    return new BothBrokers(
        SharedKafka.bootstrap(),
        BrokerProcess.start(BrokerProcess.Options.of(directory.resolve("data"))));
  }

  /** One of the two, with the ids that its topics have. */
  record Side(String bootstrap, Map<String, Uuid> ids) {
    private int port() {
      return Integer.parseInt(bootstrap.substring(bootstrap.indexOf(':') + 1));
    }

    Uuid id(String topic) {
      return ids.get(topic);
    }
  }

  /** A request, which may have to name topics by id. */
  @FunctionalInterface
  interface Asked {
    AbstractRequest of(Side side) throws IOException;
  }

  /** Creates a topic in both, and waits until it has its leaders. */
  void create(String topic, int partitions) throws Exception {
    for (Side side : List.of(there, here)) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", side.bootstrap))) {
        CreateTopicsResult created =
            admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1)));
        side.ids.put(topic, created.topicId(topic).get());
        Awaitility.await()
            .atMost(30, TimeUnit.SECONDS)
            .ignoreExceptions()
            .until(() -> isLed(admin, new TopicPartition(topic, partitions - 1)));
      }
    }
  }

  /** Has both create {@code __consumer_offsets}; another test may have done that in Kafka. */
  void createOffsetsTopic() throws Exception {
    for (Side side : List.of(there, here)) {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", side.bootstrap))) {
        admin.listConsumerGroupOffsets("any").partitionsToOffsetAndMetadata().get();
      }
    }
  }

  private static boolean isLed(Admin admin, TopicPartition partition) throws Exception {
    return admin
            .describeTopics(List.of(partition.topic()))
            .allTopicNames()
            .get()
            .get(partition.topic())
            .partitions()
            .get(partition.partition())
            .leader()
        != null;
  }

  /** That both answer alike. */
  void agreeOn(String what, Asked asked) throws IOException {
    assertThat(answer(here, asked)).as(what).isEqualTo(answer(there, asked));
  }

  private static String answer(Side side, Asked asked) throws IOException {
    String text = RawClient.callOnce(side.port(), asked.of(side)).data().toString();
    for (Map.Entry<String, Uuid> topic : side.ids.entrySet()) {
      text = text.replace(topic.getValue().toString(), "id of " + topic.getKey());
    }
    text = NEW_ID.matcher(text).replaceAll("topicId=new");
    text = SESSION.matcher(text).replaceAll("sessionId=some");
    return PORT.matcher(text).replaceAll("port=some");
  }

  @Override
  public void close() {
    tidelog.close();
  }
}
