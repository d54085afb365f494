package io.tidelog.released;

import io.tidelog.broker.Broker;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * A recorded node with two topics of three segments, each large enough for a {@code .summary}. The
 * timestamps of {@code times} rise only now and then, so its time indexes have long gaps. In {@code
 * aborts}, an aborted transaction spans two segments. After the kill, the summaries of the active
 * segments are out of date.
 */
final class SummarizedNode {
  private static final String PADDING = "x".repeat(32 << 10);
  private static final int RECORDS = 80;
  private static final long FIRST_MS = 1_700_000_000_000L;
  private static final TopicPartition TIMES = new TopicPartition("times", 0);

  private SummarizedNode() {}

  static void record(Release release, Facts facts, Path data) throws Exception {
    try (Broker broker = Broker.start(Release.settings(data))) {
      fill(Release.client(broker));
    }
    try (Broker broker = Broker.start(Release.settings(data));
        var producer = TestClients.producer(Release.client(broker))) {
      sendToTimes(producer, RECORDS);
      producer.send(new ProducerRecord<>("aborts", "last", "plain")).get();
      facts.once("summaries-served.txt", served(broker));
      release.compress(data, "summaries-killed.zip");
    }
    release.compress(data, "summaries.zip");
  }

  private static void fill(Map<String, Object> client) throws Exception {
    try (Admin admin = Admin.create(client)) {
      admin.createTopics(List.of(topic("times"), topic("aborts"))).all().get();
    }
    Map<String, Object> transactional = new HashMap<>(client);
    transactional.put("transactional.id", "writer");
    try (var plain = TestClients.producer(client);
        var writer = TestClients.producer(transactional)) {
      for (int i = 0; i < RECORDS; i++) {
        sendToTimes(plain, i);
      }
      writer.initTransactions();
      boolean commits = true;
      for (int records : new int[] {4, 4, 4, 36, 20, 4, 8}) {
        writer.beginTransaction();
        for (int i = 0; i < records; i++) {
          writer.send(new ProducerRecord<>("aborts", commits ? "kept" : "aborted", PADDING)).get();
        }
        if (commits) {
          writer.commitTransaction();
        } else {
          writer.abortTransaction();
        }
        commits = !commits;
      }
    }
  }

  private static NewTopic topic(String name) {
    return new NewTopic(name, 1, (short) 1).configs(Map.of("segment.bytes", "1048576"));
  }

  private static void sendToTimes(KafkaProducer<String, String> producer, int number)
      throws InterruptedException, ExecutionException {
    long timestamp = number % 8 == 0 ? FIRST_MS + number : FIRST_MS - number;
    producer.send(new ProducerRecord<>("times", 0, timestamp, "key-" + number, PADDING)).get();
  }

  /** The results of searches by time, and then what {@link ClientView#data} lists. */
  static List<String> served(Broker broker) throws Exception {
    List<String> lines = new ArrayList<>();
    try (Admin admin = Admin.create(Release.client(broker))) {
      lines.add("the largest timestamp " + search(admin, OffsetSpec.maxTimestamp()));
      for (long ms = FIRST_MS - 4; ms <= FIRST_MS + RECORDS + 4; ms += 4) {
        lines.add("timestamp " + ms + " " + search(admin, OffsetSpec.forTimestamp(ms)));
      }
    }
    ClientView.data(Release.client(broker))
        .forEach(line -> lines.add(line.replace(PADDING, "PADDING")));
    return lines;
  }

  private static String search(Admin admin, OffsetSpec spec) throws Exception {
    var found = admin.listOffsets(Map.of(TIMES, spec)).partitionResult(TIMES).get();
    return "finds offset %d with %d".formatted(found.offset(), found.timestamp());
  }
}
