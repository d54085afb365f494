package io.tidelog.coordinator.txn;

import java.nio.ByteBuffer;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.coordinator.common.runtime.Deserializer;
import org.apache.kafka.coordinator.common.runtime.Serializer;
import org.apache.kafka.coordinator.transaction.TransactionLog;
import org.apache.kafka.coordinator.transaction.TransactionLog.ReadResult;
import org.apache.kafka.coordinator.transaction.TransactionLog.TxnRecord;
import org.apache.kafka.coordinator.transaction.TransactionLog.TxnTombstone;
import org.apache.kafka.coordinator.transaction.TransactionLog.UnknownKeyVersion;
import org.apache.kafka.coordinator.transaction.TransactionLog.UnknownValueVersion;
import org.apache.kafka.coordinator.transaction.TransactionMetadata;
import org.apache.kafka.coordinator.transaction.TransactionState;
import org.apache.kafka.coordinator.transaction.generated.TransactionLogValue;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * The records of {@code __transaction_state}, as Kafka writes and reads them. The record of an
 * epoch bump has one more tagged field, which Kafka ignores.
 */
final class TransactionRecordFormat
    implements Serializer<TransactionRecord>, Deserializer<TransactionRecord> {
  /**
   * The epoch before a bump, as an int16, by which the next coordinator recognizes a retry. Kafka
   * 4.4.0 keeps it only in memory (KAFKA-20357). The tag is far above those that Kafka assigns.
   */
  private static final int LAST_EPOCH_TAG = 21_580;

  private final Supplier<TransactionVersion> transactionVersion;

  /**
   * @param transactionVersion the level of the feature {@code transaction.version}, on which the
   *     version of the values depends
   */
  TransactionRecordFormat(Supplier<TransactionVersion> transactionVersion) {
    this.transactionVersion = transactionVersion;
  }

  @Override
  public byte[] serializeKey(TransactionRecord record) {
    return TransactionLog.keyToBytes(record.transactionalId());
  }

  @Override
  public byte[] serializeValue(TransactionRecord record) {
    TransactionMetadata state = record.state();
    if (state == null) {
      return null;
    }
    byte[] bytes = TransactionLog.valueToBytes(state.prepareNoTransit(), transactionVersion.get());
    short version = ByteBuffer.wrap(bytes).getShort();
    boolean isBump = state.state() == TransactionState.EMPTY && state.lastProducerEpoch() >= 0;
    if (!isBump || version == 0) { // Version 0 has no tagged fields.
      return bytes;
    }
    TransactionLogValue value = parse(ByteBuffer.wrap(bytes));
    byte[] epoch = ByteBuffer.allocate(Short.BYTES).putShort(state.lastProducerEpoch()).array();
    value.unknownTaggedFields().add(new RawTaggedField(LAST_EPOCH_TAG, epoch));
    return MessageUtil.toVersionPrefixedBytes(version, value);
  }

  static TransactionLogValue parse(ByteBuffer value) {
    short version = value.getShort();
    return new TransactionLogValue(new ByteBufferAccessor(value), version);
  }

  @Override
  public TransactionRecord deserialize(ByteBuffer key, ByteBuffer value) {
    ByteBuffer unread = value == null ? null : value.duplicate();
    ReadResult read = TransactionLog.read(key, value);
    if (read instanceof TxnRecord present) {
      if (present.metadata().state() == TransactionState.EMPTY) {
        for (RawTaggedField field : parse(unread).unknownTaggedFields()) {
          if (field.tag() == LAST_EPOCH_TAG && field.size() == Short.BYTES) {
            present.metadata().setLastProducerEpoch(ByteBuffer.wrap(field.data()).getShort());
          }
        }
      }
      return new TransactionRecord(present.transactionId(), present.metadata());
    }
    if (read instanceof TxnTombstone gone) {
      return TransactionRecord.tombstone(gone.transactionId());
    }
    if (read instanceof UnknownValueVersion newer) {
      throw new UnknownRecordTypeException(newer.version());
    }
    throw new UnknownRecordTypeException(((UnknownKeyVersion) read).version());
  }
}
