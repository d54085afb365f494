package io.tidelog.cluster.net;

import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.server.common.TopicIdPartition;
import org.jspecify.annotations.NullMarked;

/**
 * The tagged fields of a heartbeat and its response, by which a broker with a hung disk hands over
 * its partitions. Kafka and earlier releases ignore them. Each holds the components of its record
 * in order: an int64, one byte for a stage or a flag, and a topic id and an int32 for each
 * partition.
 */
@NullMarked
public final class DiskTags {
  /** Far above the tags that Kafka assigns. */
  private static final int TAG = 21_601;

  private static final int PARTITION_BYTES = 20;

  private DiskTags() {}

  /** How far a broker is in a hand-over. */
  public enum Stage {
    SERVING(0),
    /** Its disk hangs. Only this stage lets the controller change partitions. */
    LEAVING(1),
    /** It gives up nothing more, and stays out of the partitions that do not need it. */
    AWAY(2),
    /** It rejoins all partitions, and waits for the metadata that shows what it has given up. */
    RETURNING(3);

    private final byte code;

    Stage(int code) {
      this.code = (byte) code;
    }

    public boolean staysOut() {
      return this == LEAVING || this == AWAY;
    }
  }

  /**
   * A part of every heartbeat.
   *
   * @param sequence rises with each heartbeat of a broker epoch
   * @param isStalled whether a disk does not respond, even if only for a moment so far
   * @param uncommitted the partitions in which only this broker may have an acknowledged record
   */
  public record Report(
      long sequence, Stage stage, boolean isStalled, Set<TopicIdPartition> uncommitted) {
    private static final int HEAD_BYTES = 10;
    private static final Report HEALTHY = new Report(0, Stage.SERVING, false, Set.of());

    /** A broker that reports nothing counts as healthy. */
    public static Report of(BrokerHeartbeatRequestData request) {
      return find(request, HEAD_BYTES).flatMap(Report::read).orElse(HEALTHY);
    }

    private static Optional<Report> read(ByteBuffer bytes) {
      long sequence = bytes.getLong();
      byte code = bytes.get();
      return Stream.of(Stage.values())
          .filter(stage -> stage.code == code)
          .findAny()
          .map(stage -> new Report(sequence, stage, bytes.get() != 0, partitions(bytes)));
    }

    public void addTo(BrokerHeartbeatRequestData request) {
      add(
          request,
          ByteBuffer.allocate(HEAD_BYTES)
              .putLong(sequence)
              .put(stage.code)
              .put((byte) (isStalled ? 1 : 0)),
          uncommitted);
    }
  }

  /**
   * The response to a report of any stage but SERVING.
   *
   * @param metadataOffset the last record before the decision, which covers all earlier decisions
   * @param kept the partitions that still need a broker that stays out; it has left all others
   */
  public record Decision(long metadataOffset, Set<TopicIdPartition> kept) {
    public static Optional<Decision> of(BrokerHeartbeatResponseData response) {
      return find(response, Long.BYTES)
          .map(bytes -> new Decision(bytes.getLong(), partitions(bytes)));
    }

    public BrokerHeartbeatResponseData addTo(BrokerHeartbeatResponseData response) {
      add(response, ByteBuffer.allocate(Long.BYTES).putLong(metadataOffset), kept);
      return response;
    }
  }

  private static Optional<ByteBuffer> find(Message message, int headBytes) {
    return message.unknownTaggedFields().stream()
        .filter(field -> field.tag() == TAG && field.size() % PARTITION_BYTES == headBytes)
        .map(field -> ByteBuffer.wrap(field.data()))
        .findFirst();
  }

  private static Set<TopicIdPartition> partitions(ByteBuffer bytes) {
    Set<TopicIdPartition> partitions = new HashSet<>();
    while (bytes.hasRemaining()) {
      partitions.add(
          new TopicIdPartition(new Uuid(bytes.getLong(), bytes.getLong()), bytes.getInt()));
    }
    return partitions;
  }

  private static void add(Message message, ByteBuffer head, Set<TopicIdPartition> partitions) {
    ByteBuffer bytes =
        ByteBuffer.allocate(head.capacity() + PARTITION_BYTES * partitions.size()).put(head.flip());
    for (TopicIdPartition partition : partitions) {
      bytes.putLong(partition.topicId().getMostSignificantBits());
      bytes.putLong(partition.topicId().getLeastSignificantBits());
      bytes.putInt(partition.partitionId());
    }
    message.unknownTaggedFields().add(new RawTaggedField(TAG, bytes.array()));
  }
}
