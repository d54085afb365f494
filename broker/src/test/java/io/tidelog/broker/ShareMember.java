package io.tidelog.broker;

import io.tidelog.replica.Topic;
import io.tidelog.testkit.kafka.RawClient;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchRequestData.AcknowledgementBatch;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.requests.ShareFetchRequest;

/** A share consumer of one topic that sends its requests by hand, over a connection of its own. */
final class ShareMember implements Closeable {
  final RawClient wire;

  /** The next request, without its epoch and partitions. */
  final ShareFetchRequestData template;

  private final Topic topic;
  private List<AcknowledgementBatch> pending = new ArrayList<>();
  private int epoch;

  ShareMember(RawClient wire, String group, String id, Topic topic) {
    this.wire = wire;
    this.topic = topic;
    this.template =
        new ShareFetchRequestData()
            .setGroupId(group)
            .setMemberId(id)
            .setMaxWaitMs(15_000)
            .setMinBytes(1)
            .setMaxRecords(500)
            .setBatchSize(500);
  }

  /** Adds an acknowledgement of partition 0 to the next request. */
  ShareMember acknowledging(long first, long last, AcknowledgeType type) {
    pending.add(
        new AcknowledgementBatch()
            .setFirstOffset(first)
            .setLastOffset(last)
            .setAcknowledgeTypes(List.of(type.id)));
    return this;
  }

  private void send(ShareFetchRequestData request) throws IOException {
    var named = new ShareFetchRequestData.FetchTopic().setTopicId(topic.id());
    for (int index = 0; index < topic.partitionCount(); index++) {
      named
          .partitions()
          .add(
              new ShareFetchRequestData.FetchPartition()
                  .setPartitionIndex(index)
                  .setAcknowledgementBatches(index == 0 ? pending : List.of()));
    }
    pending = new ArrayList<>();
    request.setShareSessionEpoch(epoch++).topics().add(named);
    wire.send(new ShareFetchRequest(request, (short) 2));
  }

  void send() throws IOException {
    send(template.duplicate());
  }

  ShareFetchResponseData receive() throws IOException {
    return (ShareFetchResponseData) wire.receive().data();
  }

  /** The first partition of the response. */
  PartitionData fetch() throws IOException {
    send();
    return first(receive());
  }

  /** A request that acquires nothing. */
  ShareFetchResponseData commit() throws IOException {
    send(template.duplicate().setMaxRecords(0));
    return receive();
  }

  static PartitionData first(ShareFetchResponseData response) {
    return response.responses().iterator().next().partitions().get(0);
  }

  /** Each range as "first-last#deliveryCount". */
  static List<String> acquired(PartitionData data) {
    return data.acquiredRecords().stream()
        .map(each -> each.firstOffset() + "-" + each.lastOffset() + "#" + each.deliveryCount())
        .toList();
  }

  @Override
  public void close() throws IOException {
    wire.close();
  }
}
