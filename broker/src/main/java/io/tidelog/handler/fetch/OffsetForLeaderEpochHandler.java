package io.tidelog.handler.fetch;

import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.log.EpochEnd;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.requests.OffsetsForLeaderEpochRequest;

/**
 * OffsetForLeaderEpoch: returns the end offsets of leader epochs, which lets a client detect
 * truncation. An unknown epoch gets epoch and offset -1.
 */
final class OffsetForLeaderEpochHandler implements RequestHandler {
  private final MetadataCache cache;
  private final LogErrors errors;

  OffsetForLeaderEpochHandler(MetadataCache cache) {
    this.cache = cache;
    this.errors = new LogErrors(cache);
  }

  @Override
  public void handle(Request request, Responder responder) {
    OffsetForLeaderEpochResponseData response = new OffsetForLeaderEpochResponseData();
    for (OffsetForLeaderTopic topic :
        request.body(OffsetsForLeaderEpochRequest.class).data().topics()) {
      OffsetForLeaderTopicResult results = new OffsetForLeaderTopicResult().setTopic(topic.topic());
      response.topics().add(results);
      for (OffsetForLeaderPartition partition : topic.partitions()) {
        results.partitions().add(endOfEpoch(topic.topic(), partition));
      }
    }
    responder.complete(response);
  }

  private EpochEndOffset endOfEpoch(String topic, OffsetForLeaderPartition requested) {
    EpochEndOffset response = new EpochEndOffset().setPartition(requested.partition());
    PartitionLookup found =
        PartitionLookup.byName(cache, topic, requested.partition())
            .checkEpoch(requested.currentLeaderEpoch());
    if (!found.isUsable()) {
      return response.setErrorCode(found.error().code());
    }
    try {
      EpochEnd end = found.endOfEpoch(requested.leaderEpoch());
      return response.setLeaderEpoch(end.epoch()).setEndOffset(end.endOffset());
    } catch (RuntimeException thrown) {
      return response.setErrorCode(errors.of(thrown, found).code());
    }
  }
}
