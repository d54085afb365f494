package io.tidelog.it;

import static io.tidelog.it.CloneTool.patiently;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;

/** What a source serves and its copy must serve too. Only Kafka's client code reads it. */
public final class CloneContents {
  /** The last that names topics, and the last of Kafka 2.8. */
  private static final short FETCH_VERSION = 12;

  private final Served served;

  /** The SHA-256 of each batch, by its partition and base offset. */
  private final Map<String, String> batches = new TreeMap<>();

  private final Map<TopicPartition, Long> ends = new HashMap<>();

  /** Reads all topics, and the groups of {@link CloneLoad}. */
  public CloneContents(String bootstrap) throws Exception {
    served = Served.byAnyVersion(bootstrap, CloneLoad.GROUPS);
    try (var consumer = TestClients.consumer(bootstrap)) {
      for (String topic : served.topics().keySet()) {
        for (PartitionInfo info : consumer.partitionsFor(topic)) {
          TopicPartition partition = new TopicPartition(topic, info.partition());
          ends.putAll(consumer.endOffsets(List.of(partition)));
          readBatches(
              info.leader(),
              partition,
              consumer.beginningOffsets(List.of(partition)).get(partition));
        }
      }
    }
    assertThat(batches).isNotEmpty();
  }

  private void readBatches(Node leader, TopicPartition partition, long start) throws Exception {
    try (RawClient client = RawClient.connect(leader.host() + ":" + leader.port())) {
      for (long next = start; next < ends.get(partition); ) {
        var wanted =
            new FetchRequest.PartitionData(Uuid.ZERO_UUID, next, -1, 1 << 20, Optional.empty());
        FetchRequest request =
            FetchRequest.Builder.forConsumer(FETCH_VERSION, 500, 1, Map.of(partition, wanted))
                .build();
        var data =
            client.call(request, FetchResponse.class).data().responses().get(0).partitions().get(0);
        Errors.forCode(data.errorCode()).maybeThrow();
        for (var batch : FetchResponse.recordsOrFail(data).batches()) {
          ByteBuffer bytes = ByteBuffer.allocate(batch.sizeInBytes());
          batch.writeTo(bytes);
          batches.put(
              partition + "@" + batch.baseOffset(),
              HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes.array())));
          next = batch.nextOffset();
        }
      }
    }
  }

  /** Compares topic ids, batches, offsets, the records of both isolation levels, and commits. */
  public void assertServedBy(String bootstrap) throws Exception {
    CloneContents copy = new CloneContents(bootstrap);
    assertThat(copy.batches).containsExactlyInAnyOrderEntriesOf(batches);
    copy.served.assertSame(served);
  }

  /** Appends to each partition of the load. Each group must then get exactly its unread records. */
  public void assertClientsContinueOn(String bootstrap) throws Exception {
    List<TopicPartition> partitions = CloneLoad.partitionsOf(CloneLoad.TOPICS);
    try (var producer = TestClients.producer(bootstrap, Map.of("transactional.id", "commits"))) {
      producer.initTransactions();
      producer.beginTransaction();
      for (TopicPartition partition : partitions) {
        var record = new ProducerRecord<>(partition.topic(), partition.partition(), "new", "new");
        assertThat(producer.send(record).get().offset()).isEqualTo(ends.get(partition));
      }
      producer.commitTransaction();
    }
    for (String group : CloneLoad.GROUPS) {
      Map<TopicPartition, List<Long>> expected = new HashMap<>();
      partitions.forEach(partition -> expected.put(partition, unread(group, partition)));
      Map<TopicPartition, List<Long>> received = new HashMap<>();
      try (var consumer =
          TestClients.consumer(
              bootstrap,
              Map.of(
                  "group.id",
                  group,
                  "group.protocol",
                  group,
                  "auto.offset.reset",
                  "none",
                  "isolation.level",
                  "read_committed"))) {
        consumer.subscribe(CloneLoad.TOPICS);
        patiently()
            .untilAsserted(() -> {
              for (var record : consumer.poll(Duration.ofMillis(200))) {
                received
                    .computeIfAbsent(
                        new TopicPartition(record.topic(), record.partition()),
                        unused -> new ArrayList<>())
                    .add(record.offset());
              }
              assertThat(received)
                  .as("the offsets that group %s received", group)
                  .isEqualTo(expected);
            });
      }
    }
  }

  private List<Long> unread(String group, TopicPartition partition) {
    long committed = offsetOf(served.groups().get(group + " " + partition));
    Stream<Long> copied =
        served.committed().get(partition.toString()).stream().map(CloneContents::offsetOf);
    return Stream.concat(
            copied.filter(offset -> offset >= committed), Stream.of(ends.get(partition)))
        .toList();
  }

  private static long offsetOf(String servedLine) {
    return Long.parseLong(servedLine.substring(0, servedLine.indexOf(' ')));
  }
}
