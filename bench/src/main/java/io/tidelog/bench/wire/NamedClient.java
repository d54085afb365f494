package io.tidelog.bench.wire;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;

/** One connection with a client id of its own. */
public record NamedClient(RawConnection connection, String clientId) {
  private static final short FETCH_VERSION = 12;
  private static final short COMMIT_VERSION = 8;
  private static final short CONFIGS_VERSION = 4;

  private ByteBufferAccessor ask(ApiMessage body, short version) throws IOException {
    ApiKeys api = ApiKeys.forId(body.apiKey());
    connection.send(Frame.onHeap(api, version, body, clientId));
    ByteBuffer response = connection.receive();
    return RawConnection.body(response, api, version);
  }

  /** Fetches the first batch of some partitions, without a session. */
  public void fetch(String topic, int first, int count) throws IOException {
    var partitions =
        IntStream.range(first, first + count)
            .mapToObj(index ->
                new FetchRequestData.FetchPartition().setPartition(index).setPartitionMaxBytes(1))
            .toList();
    var wanted = new FetchRequestData.FetchTopic().setTopic(topic).setPartitions(partitions);
    ask(new FetchRequestData().setMaxBytes(1).setTopics(List.of(wanted)), FETCH_VERSION);
  }

  /** Returns whether the commit of all partitions has succeeded. */
  public boolean commit(String group, Topic topic, long offset) throws IOException {
    var partitions =
        IntStream.range(0, topic.partitions())
            .mapToObj(index ->
                new OffsetCommitRequestPartition()
                    .setPartitionIndex(index)
                    .setCommittedOffset(offset))
            .toList();
    var offsets =
        new OffsetCommitRequestData.OffsetCommitRequestTopic()
            .setName(topic.name())
            .setPartitions(partitions);
    var request = new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(offsets));
    var response = new OffsetCommitResponseData(ask(request, COMMIT_VERSION), COMMIT_VERSION);
    return response.topics().get(0).partitions().stream().allMatch(one -> one.errorCode() == 0);
  }

  /** Makes a private call on node 1, and returns the JSON of its result. */
  public String call(String name, String query) throws IOException {
    var resource =
        new DescribeConfigsRequestData.DescribeConfigsResource()
            .setResourceType((byte) 4)
            .setResourceName("1")
            .setConfigurationKeys(List.of(name, query));
    var request = new DescribeConfigsRequestData().setResources(List.of(resource));
    StringBuilder json = new StringBuilder();
    new DescribeConfigsResponseData(ask(request, CONFIGS_VERSION), CONFIGS_VERSION)
        .results()
        .forEach(result -> result.configs().forEach(piece -> json.append(piece.value())));
    return json.toString();
  }
}
