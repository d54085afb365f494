package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.Utils;

/**
 * Requests to one node about partition 0 of one topic. A client library would retry them, and
 * choose the node itself. Not thread-safe.
 */
final class NodeConnection implements Closeable {
  static final int PATIENT_MS = 120_000;

  /** The last version of Produce and Fetch with topic names; Metadata has it too. */
  private static final short VERSION = 12;

  private final RawClient wire;
  private final String topic;

  NodeConnection(ClusterPartition partition, int id) throws IOException {
    topic = partition.topic();
    wire = RawClient.connect(partition.cluster().address(id));
  }

  /** The partition as this node's metadata shows it. */
  static MetadataResponseData.MetadataResponsePartition stateOn(ClusterPartition partition, int id)
      throws IOException {
    try (NodeConnection node = new NodeConnection(partition, id)) {
      node.wire.send(
          new MetadataRequestData()
              .setAllowAutoTopicCreation(false)
              .setTopics(
                  List.of(new MetadataRequestData.MetadataRequestTopic().setName(node.topic))),
          VERSION);
      return ((MetadataResponseData) node.wire.receive().data())
          .topics()
          .find(node.topic)
          .partitions()
          .get(0);
    }
  }

  /** Sends one record, and returns the response's error. */
  Errors produce(int acks, int timeoutMs, String value) throws IOException {
    beginProduce(acks, timeoutMs, value);
    return endProduce();
  }

  void beginProduce(int acks, int timeoutMs, String value) throws IOException {
    MemoryRecords records =
        MemoryRecords.withRecords(
            Compression.NONE, new SimpleRecord(System.currentTimeMillis(), value.getBytes(UTF_8)));
    ProduceRequestData request =
        new ProduceRequestData().setAcks((short) acks).setTimeoutMs(timeoutMs);
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setName(topic)
                .setPartitionData(
                    List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    wire.send(request, VERSION);
  }

  Errors endProduce() throws IOException {
    ProduceResponseData response = (ProduceResponseData) wire.receive().data();
    return Errors.forCode(
        response.responses().iterator().next().partitionResponses().get(0).errorCode());
  }

  /** The values that this node gives a consumer. They must fit into 1 MiB. */
  List<String> fetch() throws IOException {
    FetchRequestData.FetchPartition first =
        new FetchRequestData.FetchPartition().setPartitionMaxBytes(1 << 20);
    wire.send(
        new FetchRequestData()
            .setTopics(
                List.of(
                    new FetchRequestData.FetchTopic()
                        .setTopic(topic)
                        .setPartitions(List.of(first)))),
        VERSION);
    FetchResponseData.PartitionData data =
        ((FetchResponseData) wire.receive().data()).responses().get(0).partitions().get(0);
    assertThat(Errors.forCode(data.errorCode())).isEqualTo(Errors.NONE);
    List<String> values = new ArrayList<>();
    FetchResponse.recordsOrFail(data)
        .records()
        .forEach(record -> values.add(Utils.utf8(record.value())));
    return values;
  }

  @Override
  public void close() throws IOException {
    wire.close();
  }
}
