package io.tidelog.coordinator.txn;

import io.tidelog.storage.heal.DoubtedTransaction.LostMarker;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;

/**
 * A leader's question to the coordinators: what has become of a transaction that is open in one of
 * its partitions? Question and result are tagged fields of ListTransactions. Kafka and releases
 * before 0.4 ignore the field, and list the producer if they know it.
 *
 * @param epoch the producer's epoch in the transaction
 * @param isSuspect whether there is a reason, beyond an election, to think that a marker is lost
 * @param hasGap whether the log lacks offsets after the transaction's first batch
 * @param lostMarker what a crash may have taken with the end of the log
 * @param afterMs see {@link io.tidelog.storage.heal.DoubtedTransaction}
 * @param firstMs the same
 * @param beforeMs when the doubt began, so that no later transaction is this one
 * @param nowMs the leader's time; -1 on a single node, where all times are of one clock
 */
public record Inquiry(
    TopicPartition partition,
    long producerId,
    short epoch,
    boolean isSuspect,
    boolean hasGap,
    LostMarker lostMarker,
    long afterMs,
    long firstMs,
    long beforeMs,
    long nowMs) {
  /** Far above the tags that Kafka assigns. */
  private static final int TAG = 21_590;

  private static final int FIXED_BYTES = 47;
  private static final int RESULT_BYTES = 5;
  private static final int SUSPECT = 1;
  private static final int GAP = 2;
  private static final int LOST_TAIL = 4;
  private static final int SYNCED_ABORTS = 8;

  /** What a coordinator knows. The names are sent as their ordinals. */
  @SuppressWarnings("EnumOrdinal")
  public enum Verdict {
    /** None of its shards has the producer. */
    NOT_HERE,
    /** It has the producer, but no record of this transaction's end. */
    UNKNOWN,
    /** The transaction has not ended, or its marker is on the way. */
    OPEN,
    COMMITTED,
    ABORTED;

    byte code() {
      return (byte) ordinal();
    }

    static Verdict of(byte code) {
      return code >= 0 && code < values().length ? values()[code] : UNKNOWN;
    }
  }

  /**
   * One broker's response.
   *
   * @param shards how many partitions of {@code __transaction_state} it has searched
   */
  public record Result(Verdict verdict, int shards) {
    public ListTransactionsResponseData response() {
      ListTransactionsResponseData response = new ListTransactionsResponseData();
      byte[] bytes = ByteBuffer.allocate(RESULT_BYTES).put(verdict.code()).putInt(shards).array();
      response.unknownTaggedFields().add(new RawTaggedField(TAG, bytes));
      return response;
    }

    static Optional<Result> of(ListTransactionsResponseData response) {
      return field(response.unknownTaggedFields(), RESULT_BYTES)
          .map(bytes -> new Result(Verdict.of(bytes.get()), bytes.getInt()));
    }
  }

  /** A producer that runs out of epochs gets a new id when its transaction completes. */
  boolean isAbout(TransactionMetadata state) {
    return state.producerId() == producerId || state.prevProducerId() == producerId;
  }

  ListTransactionsRequestData request() {
    byte[] topic = partition.topic().getBytes(StandardCharsets.UTF_8);
    ByteBuffer bytes = ByteBuffer.allocate(FIXED_BYTES + topic.length);
    bytes
        .putLong(producerId)
        .putShort(epoch)
        .putLong(afterMs)
        .putLong(firstMs)
        .putLong(beforeMs)
        .putLong(nowMs);
    int flags = (isSuspect ? SUSPECT : 0) | (hasGap ? GAP : 0);
    // A coordinator of 0.4 ignores the last flag, and does not sync its decisions.
    flags |= isSuspect && lostMarker != LostMarker.NONE ? LOST_TAIL : 0;
    flags |= lostMarker == LostMarker.COMMIT ? SYNCED_ABORTS : 0;
    bytes.put((byte) flags);
    bytes.putInt(partition.partition()).put(topic);
    ListTransactionsRequestData request =
        new ListTransactionsRequestData().setProducerIdFilters(List.of(producerId));
    request.unknownTaggedFields().add(new RawTaggedField(TAG, bytes.array()));
    return request;
  }

  /** The inquiry that a request carries. */
  public static Optional<Inquiry> of(ListTransactionsRequestData request) {
    return field(request.unknownTaggedFields(), FIXED_BYTES).map(Inquiry::read);
  }

  private static Inquiry read(ByteBuffer bytes) {
    long producerId = bytes.getLong();
    short epoch = bytes.getShort();
    long afterMs = bytes.getLong();
    long firstMs = bytes.getLong();
    long beforeMs = bytes.getLong();
    long nowMs = bytes.getLong();
    byte flags = bytes.get();
    int index = bytes.getInt();
    TopicPartition partition =
        new TopicPartition(StandardCharsets.UTF_8.decode(bytes).toString(), index);
    return new Inquiry(
        partition,
        producerId,
        epoch,
        (flags & SUSPECT) != 0,
        (flags & GAP) != 0,
        lostMarker(flags),
        afterMs,
        firstMs,
        beforeMs,
        nowMs);
  }

  private static LostMarker lostMarker(byte flags) {
    if ((flags & SYNCED_ABORTS) != 0) {
      return LostMarker.COMMIT;
    }
    return (flags & LOST_TAIL) != 0 ? LostMarker.ANY : LostMarker.NONE;
  }

  private static Optional<ByteBuffer> field(List<RawTaggedField> fields, int minBytes) {
    return fields.stream()
        .filter(field -> field.tag() == TAG && field.size() >= minBytes)
        .map(field -> ByteBuffer.wrap(field.data()))
        .findFirst();
  }
}
