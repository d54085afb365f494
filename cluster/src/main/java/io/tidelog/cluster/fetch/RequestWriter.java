package io.tidelog.cluster.fetch;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.NullMarked;

/**
 * Encodes a follower's requests. It writes the usual Fetch itself, because Kafka's generated
 * classes keep sizes in identity maps, which costs more than the fields do.
 */
@NullMarked
final class RequestWriter {
  private static final short USUAL_VERSION = 15;
  private static final byte NO_TAGS = 0;
  private static final byte EMPTY = 1;
  private static final byte REPLICA_STATE_TAG = 1;
  private static final byte REPLICA_STATE_BYTES = 4 + 8 + 1;

  // At least the size of each structure.
  private static final int REQUEST_BYTES = 64;
  private static final int TOPIC_BYTES = 16 + 5 + 1;
  private static final int PARTITION_BYTES = 4 + 4 + 8 + 4 + 8 + 4 + 1;

  private final String clientId;
  private final byte[] clientIdBytes;
  private final FrameBuffer buffer;

  RequestWriter(String clientId, FrameBuffer buffer) {
    this.clientId = clientId;
    this.clientIdBytes = clientId.getBytes(StandardCharsets.UTF_8);
    this.buffer = buffer;
  }

  /** Returns the frame, with its length. */
  ByteBuffer write(ApiMessage request, short version, int correlationId, long nowMs)
      throws IOException {
    if (version == USUAL_VERSION && request instanceof FetchRequestData fetch && isUsual(fetch)) {
      ByteBuffer target = buffer.forRequest(maxBytes(fetch), nowMs).position(Integer.BYTES);
      target.putShort(ApiKeys.FETCH.id).putShort(version).putInt(correlationId);
      target.putShort((short) clientIdBytes.length).put(clientIdBytes).put(NO_TAGS);
      write(fetch, target);
      return target.putInt(0, target.position() - Integer.BYTES).flip();
    }
    RequestHeader header =
        new RequestHeader(ApiKeys.forId(request.apiKey()), version, clientId, correlationId);
    ByteBuffer bytes =
        RequestUtils.serialize(header.data(), header.headerVersion(), request, version);
    ByteBuffer target = buffer.forRequest(Integer.BYTES + bytes.remaining(), nowMs);
    return target.putInt(bytes.remaining()).put(bytes).flip();
  }

  /** A fetcher sets no rack, no cluster id and no unknown tag. */
  private static boolean isUsual(FetchRequestData fetch) {
    return fetch.forgottenTopicsData().isEmpty() && fetch.replicaState().replicaId() >= 0;
  }

  private int maxBytes(FetchRequestData fetch) {
    int bytes = REQUEST_BYTES + clientIdBytes.length;
    for (FetchTopic topic : fetch.topics()) {
      bytes += TOPIC_BYTES + PARTITION_BYTES * topic.partitions().size();
    }
    return bytes;
  }

  private static void write(FetchRequestData fetch, ByteBuffer target) {
    target.putInt(fetch.maxWaitMs()).putInt(fetch.minBytes()).putInt(fetch.maxBytes());
    target.put(fetch.isolationLevel()).putInt(fetch.sessionId()).putInt(fetch.sessionEpoch());
    ByteUtils.writeUnsignedVarint(fetch.topics().size() + 1, target);
    for (FetchTopic topic : fetch.topics()) {
      target.putLong(topic.topicId().getMostSignificantBits());
      target.putLong(topic.topicId().getLeastSignificantBits());
      ByteUtils.writeUnsignedVarint(topic.partitions().size() + 1, target);
      for (FetchPartition partition : topic.partitions()) {
        target.putInt(partition.partition()).putInt(partition.currentLeaderEpoch());
        target.putLong(partition.fetchOffset()).putInt(partition.lastFetchedEpoch());
        target.putLong(partition.logStartOffset()).putInt(partition.partitionMaxBytes());
        target.put(NO_TAGS);
      }
      target.put(NO_TAGS);
    }
    target.put(EMPTY).put(EMPTY); // The forgotten topics, and the rack.
    target.put((byte) 1).put(REPLICA_STATE_TAG).put(REPLICA_STATE_BYTES);
    target.putInt(fetch.replicaState().replicaId()).putLong(fetch.replicaState().replicaEpoch());
    target.put(NO_TAGS);
  }
}
