package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ShareAcknowledgeRequestData;
import org.apache.kafka.common.message.ShareAcknowledgeResponseData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ShareAcknowledgeRequest;
import org.apache.kafka.common.requests.ShareFetchRequest;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Share consumers see the same on Tidelog and on Kafka. */
@Tag("long")
class ShareConsumersAsKafkaIT {
  private static final Map<String, String> SETTINGS =
      Map.of(
          "share.coordinator.state.topic.num.partitions", "1",
          "share.coordinator.state.topic.replication.factor", "1",
          "share.coordinator.state.topic.min.isr", "1",
          "group.share.min.record.lock.duration.ms", "1000",
          "group.share.min.heartbeat.interval.ms", "200",
          "group.share.heartbeat.interval.ms", "200");

  @TempDir static Path directory;
  private static KafkaProcess kafka;
  private static Broker tidelog;

  private interface Observation {
    List<String> at(String bootstrap) throws Exception;
  }

  @BeforeAll
  static void start() throws Exception {
    Map<String, String> settings = new HashMap<>(KafkaProcess.quick());
    settings.putAll(SETTINGS);
    KafkaProcess.format(directory.resolve("kafka"), settings);
    kafka = KafkaProcess.start(directory.resolve("kafka"), settings);
    BrokerSettings own = BrokerSettings.embedded(directory.resolve("tidelog"));
    for (Map.Entry<String, String> setting : SETTINGS.entrySet()) {
      own = own.with(setting.getKey(), setting.getValue());
    }
    tidelog = Broker.start(own);
  }

  @AfterAll
  static void stop() throws IOException {
    kafka.close();
    tidelog.close();
  }

  private static void agree(Observation observation) throws Exception {
    FutureTask<List<String>> expected = new FutureTask<>(() -> observation.at(kafka.bootstrap()));
    new Thread(expected).start();
    List<String> seen = observation.at("127.0.0.1:" + tidelog.port());
    assertThat(seen).isNotEmpty().containsExactlyElementsOf(expected.get());
  }

  static Set<String> scenarios() {
    return ShareScenarios.ALL.keySet();
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void the_java_client_sees_the_same_records_counts_errors_and_offsets(String name)
      throws Exception {
    agree(bootstrap -> ShareScenarios.run(bootstrap, name, ShareScenarios.ALL.get(name)));
  }

  @Test
  void kafkas_console_consumer_prints_the_same() throws Exception {
    agree(bootstrap -> {
      ShareScenarios.run(bootstrap, "tools", ShareScenarios::prepare);
      Path output = Files.createTempFile(directory, "tool", ".txt");
      Command.java(
          output,
          "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
          ("--bootstrap-server %s --topic tools --group tools --max-messages 4"
                  + " --formatter-property print.offset=true"
                  + " --formatter-property print.delivery=true")
              .formatted(bootstrap)
              .split(" "));
      List<String> printed = Files.readAllLines(output);
      assertThat(printed).anyMatch(line -> line.contains("Offset:4"));
      return printed.stream().filter(line -> line.contains("Offset:")).toList();
    });
  }

  @Test
  void wrong_requests_get_the_same_errors() throws Exception {
    agree(bootstrap -> {
      ShareScenarios.run(bootstrap, "wrong", ShareScenarios::prepare);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
          Session session = new Session(bootstrap)) {
        var topics = admin.describeTopics(List.of("wrong")).allTopicNames().get();
        return session.sendWrongRequests(topics.get("wrong").topicId());
      }
    });
  }

  /** Requests that no client sends, on one connection. */
  private static final class Session implements AutoCloseable {
    private final RawClient wire;
    private final List<String> seen = new ArrayList<>();

    Session(String bootstrap) throws IOException {
      wire = RawClient.connect(bootstrap);
    }

    List<String> sendWrongRequests(Uuid topic) throws IOException {
      ask("no group", fetch(0, topic, 0).setGroupId(null));
      ask("no member", fetch(0, topic, 0).setMemberId(""));
      ask("a long member id", fetch(0, topic, 0).setMemberId("m".repeat(37)));
      ask("no session", fetch(1, topic, 0));
      ask("no session to close", fetch(-1, topic, 0));
      ask("no session to acknowledge in", acknowledge(1, topic, 0, 0, 0, 1));
      ask("an acknowledgement that opens", acknowledge(0, topic, 0, 0, 0, 1));
      ShareFetchRequestData early = fetch(0, topic, 0);
      early
          .topics()
          .iterator()
          .next()
          .partitions()
          .iterator()
          .next()
          .acknowledgementBatches()
          .add(
              new ShareFetchRequestData.AcknowledgementBatch()
                  .setAcknowledgeTypes(List.of((byte) 1)));
      ask("a first fetch that acknowledges", early);
      ask("a renewal with a wait", fetch(0, topic, 0).setIsRenewAck(true));
      ask("an unknown topic", fetch(0, new Uuid(1, 2), 0));
      ask("an unknown partition", fetch(0, topic, 7));
      ask("records", fetch(0, topic, 0));
      ask("a wrong epoch", fetch(5, topic, 0));
      int epoch = 1;
      ask("backwards", acknowledge(epoch++, topic, 0, 3, 2, 1));
      ask("no type", acknowledge(epoch++, topic, 0, 1, 2));
      ask("too few types", acknowledge(epoch++, topic, 0, 1, 3, 1, 1));
      ask("an unknown type", acknowledge(epoch++, topic, 0, 1, 1, 5));
      ask("a renewal without its flag", acknowledge(epoch++, topic, 0, 1, 1, 4));
      ask("a renewal", acknowledge(epoch++, topic, 0, 1, 1, 4).setIsRenewAck(true));
      ask("past the end", acknowledge(epoch++, topic, 0, 1, 99, 1));
      ask("of an unknown topic", acknowledge(epoch++, new Uuid(1, 2), 0, 1, 1, 1));
      ask("of an unknown partition", acknowledge(epoch++, topic, 7, 1, 1, 1));
      ask("below the start", acknowledge(epoch++, topic, 0, 0, 0, 1));
      ask("once", acknowledge(epoch++, topic, 0, 2, 2, 1));
      ask("twice", acknowledge(epoch++, topic, 0, 1, 2, 1));
      ask("what was rolled back", acknowledge(epoch++, topic, 0, 1, 1, 1));
      ask("no records", fetch(epoch, topic, 0).setMaxRecords(0));
      ask("the end", acknowledge(-1, topic, 0, 3, 3, 1));
      return seen;
    }

    private static ShareFetchRequestData fetch(int epoch, Uuid topicId, int partition) {
      var topic = new ShareFetchRequestData.FetchTopic().setTopicId(topicId);
      topic
          .partitions()
          .add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition));
      ShareFetchRequestData request =
          new ShareFetchRequestData()
              .setGroupId("wrong")
              .setMemberId("by-hand")
              .setShareSessionEpoch(epoch)
              .setMaxWaitMs(30_000)
              .setMinBytes(1)
              .setMaxRecords(10)
              .setBatchSize(10);
      request.topics().add(topic);
      return request;
    }

    private static ShareAcknowledgeRequestData acknowledge(
        int epoch, Uuid topicId, int partition, long first, long last, int... types) {
      var batch =
          new ShareAcknowledgeRequestData.AcknowledgementBatch()
              .setFirstOffset(first)
              .setLastOffset(last);
      for (int type : types) {
        batch.acknowledgeTypes().add((byte) type);
      }
      var topic = new ShareAcknowledgeRequestData.AcknowledgeTopic().setTopicId(topicId);
      topic
          .partitions()
          .add(
              new ShareAcknowledgeRequestData.AcknowledgePartition()
                  .setPartitionIndex(partition)
                  .setAcknowledgementBatches(List.of(batch)));
      ShareAcknowledgeRequestData request =
          new ShareAcknowledgeRequestData()
              .setGroupId("wrong")
              .setMemberId("by-hand")
              .setShareSessionEpoch(epoch);
      request.topics().add(topic);
      return request;
    }

    private void ask(String subject, ShareFetchRequestData request) throws IOException {
      var response =
          (ShareFetchResponseData) wire.call(new ShareFetchRequest(request, (short) 2)).data();
      seen.add(
          "%s: %s %s"
              .formatted(
                  subject,
                  Errors.forCode(response.errorCode()),
                  response.responses().stream()
                      .flatMap(topic -> topic.partitions().stream())
                      .map(each -> Errors.forCode(each.errorCode()) + " " + each.acquiredRecords())
                      .toList()));
    }

    private void ask(String subject, ShareAcknowledgeRequestData request) throws IOException {
      var response =
          (ShareAcknowledgeResponseData)
              wire.call(new ShareAcknowledgeRequest(request, (short) 2)).data();
      seen.add(
          "%s: %s %s"
              .formatted(
                  subject,
                  Errors.forCode(response.errorCode()),
                  response.responses().stream()
                      .flatMap(topic -> topic.partitions().stream())
                      .map(each -> Errors.forCode(each.errorCode()))
                      .toList()));
    }

    @Override
    public void close() throws IOException {
      wire.close();
    }
  }
}
