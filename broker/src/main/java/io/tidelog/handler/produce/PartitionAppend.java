package io.tidelog.handler.produce;

import io.tidelog.coordinator.PartitionVerificationMode;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.feature.SchemaIds;
import io.tidelog.handler.common.BatchErrors;
import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.record.Compression;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.replica.Features;
import io.tidelog.replica.Partition;
import io.tidelog.storage.append.Appended;
import io.tidelog.storage.append.DecompressionLimit;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.append.Pipeline;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.producer.FirstBatch;
import io.tidelog.storage.producer.ProducerStateException;
import io.tidelog.storage.producer.TransactionGuard;
import java.io.IOException;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequiredAcksException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.UnsupportedCompressionTypeException;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;

/**
 * One batch of a Produce request, and its part of the response.
 *
 * <p>{@link #prepare} turns the batch into an offer, the caller passes the offer to the log, and
 * {@link #collectResult} copies the result into the response. A batch that starts a transaction in
 * its partition gets its offer from {@link #verified} instead.
 */
final class PartitionAppend implements Pipeline {
  private static final short FIRST_VERSION_WITH_ZSTD = 7;
  private static final long NOT_AWAITED = -1;

  private final PartitionLookup found;
  private final TopicProduceData requested;
  private final SentBatch batch;
  private final PostponedBatches postponed;
  private final LogErrors errors;
  private final String client;
  private final Features features;
  private DecompressionLimit decompressionLimit;
  private final PartitionProduceResponse response;

  /** Not null while the batch waits for the transaction coordinator. */
  private TransactionGuard guard;

  /** Not null from the moment that the batch may be appended until its result is collected. */
  private Offer offer;

  /** What a response without an error says about the batch. */
  private enum Promise {
    NOTHING,
    /** A broker that doubts its leadership waits for the commit, or for the end of the doubt. */
    ON_LEADER,
    /** Only this needs min.insync.replicas. */
    COMMITTED
  }

  private Promise promise = Promise.NOTHING;

  /** The last offset of the appended batch, if the response waits for its commit. */
  private long awaitedOffset = NOT_AWAITED;

  PartitionAppend(
      PartitionLookup found,
      TopicProduceData requested,
      PartitionProduceData data,
      PostponedBatches postponed,
      LogErrors errors,
      String client,
      Features features) {
    this.features = features;
    this.client = client;
    this.found = found;
    this.requested = requested;
    this.postponed = postponed;
    this.batch = SentBatch.of(data);
    this.errors = errors;
    this.response =
        new PartitionProduceResponse()
            .setIndex(data.index())
            .setBaseOffset(-1)
            .setLogAppendTimeMs(-1)
            .setLogStartOffset(-1);
  }

  /**
   * Rejects the batch, makes it an offer, or takes a guard for its verification. A retry of the
   * verification calls this again for a new guard.
   *
   * @param mayWait whether this thread may wait for the partition's lock
   * @throws WouldBlockException if it would have to; the call can be repeated
   */
  void prepare(short acks, short version, boolean mayWait) {
    guard = null;
    offer = null;
    Errors error =
        found.isUsable() && isForNextLeader(acks) ? Errors.NOT_LEADER_OR_FOLLOWER : found.error();
    if (error != Errors.NONE) {
      response.setErrorCode(error.code());
      rejected();
      return;
    }
    try {
      checkRequest(acks, version);
      promise = promiseOf(acks);
      if (promise == Promise.COMMITTED) {
        partition().requireMinIsr();
      }
      if (batch.isTransactional()) {
        RecordBatch header = batch.header();
        FirstBatch first =
            new FirstBatch(
                header.producerId(),
                header.producerEpoch(),
                header.baseSequence(),
                PartitionVerificationMode.ofProduce(version).protocol());
        guard = partition().guardTransaction(first, client, mayWait).orElse(null);
      }
      if (guard == null) {
        createOffer(TransactionGuard.NONE);
      }
    } catch (WouldBlockException locked) {
      throw locked;
    } catch (RuntimeException cause) {
      reject(cause);
      rejected();
    }
  }

  @Override
  public void rejected() {
    if (batch.isIdempotent()) {
      postponed.rejected(this);
    }
  }

  @Override
  public boolean followsRejected() {
    return batch.isIdempotent() && postponed.followsRejected(this);
  }

  /** Of the topic as the request names it, which need not exist. */
  int topicHash() {
    return requested.name().hashCode() ^ requested.topicId().hashCode();
  }

  /**
   * A batch that meets an election can be lost with acks=1, or be stored twice without idempotence,
   * so it is left to the next leader. With acks=0 nobody would send it again.
   */
  private boolean isForNextLeader(short acks) {
    return (acks == 1 || (acks == -1 && !batch.isIdempotent())) && partition().isHandingOver();
  }

  /** Checks the rules that depend on the request. The log validates the batch itself. */
  private void checkRequest(short acks, short version) {
    if (version < FIRST_VERSION_WITH_ZSTD && batch.isCompressedWith(Compression.ZSTD)) {
      throw new UnsupportedCompressionTypeException(
          "zstd requires Produce v%d or later, but the request is v%d."
              .formatted(FIRST_VERSION_WITH_ZSTD, version));
    }
    if (acks < -1 || acks > 1) {
      throw new InvalidRequiredAcksException("acks must be -1, 0 or 1, but is " + acks + ".");
    }
    if (found.topic().isInternal()) {
      throw new InvalidTopicException(
          "Clients cannot produce to the internal topic " + found.topic().name() + ".");
    }
  }

  /** With fsync, acks=1 also promises that the batch survives a power loss and an election. */
  private Promise promiseOf(short acks) {
    if (acks == 0) {
      return Promise.NOTHING;
    }
    return acks == -1 || partition().settings().durability() == Durability.FSYNC
        ? Promise.COMMITTED
        : Promise.ON_LEADER;
  }

  boolean needsCommit(short acks) {
    return promiseOf(acks) == Promise.COMMITTED;
  }

  /** Whether other replicas take part in its commit, and a retry would store it again. */
  boolean isRepeatedByRetry() {
    return found.isUsable() && !batch.isIdempotent() && partition().hasFollowers();
  }

  private void createOffer(TransactionGuard verifiedGuard) {
    offer = new Offer(batch.bytes(), partition().leaderEpoch(), verifiedGuard);
    offer.setDecompressionLimit(decompressionLimit);
    offer.setClient(client);
    offer.setAwaited(promise != Promise.NOTHING);
    offer.setPipeline(this);
    LogSettings settings = partition().settings();
    LogSettings.SchemaValidation parts = settings.schemaValidation();
    // A restore turns compaction off while it produces, and must store every record.
    SchemaIds registry =
        settings.compacts() && found.topic().name().equals(RegistrySpec.TOPIC)
            ? features.find(SchemaIds.class).orElse(null)
            : null;
    if (registry != null) {
      offer.setRule(registry.ruleForOwnTopic());
    } else if (parts != LogSettings.SchemaValidation.NONE) {
      offer.setRule(
          features
              .find(SchemaIds.class)
              .map(ids -> ids.ruleFor(found.topic().name(), parts))
              .orElse((record, mayWait) ->
                  "the topic has tidelog.schema.validation, but this broker has no tidelog.registry.address"));
    }
  }

  /** Shares this limit with the other compressed batches of the request. */
  void setDecompressionLimit(DecompressionLimit limit) {
    decompressionLimit = limit;
  }

  boolean needsVerification() {
    return guard != null;
  }

  /** The coordinator confirmed that the partition is part of the transaction. */
  void verified() {
    createOffer(guard);
    guard = null;
  }

  /** The batch to append; null if it was rejected or needs verification. */
  Offer offer() {
    return offer;
  }

  /** Whether its log has left the offer to a worker. */
  boolean isDeferred() {
    return offer != null && offer.isDeferred();
  }

  /** Copies the result of the offer, if there is one, into the response. */
  void collectResult() {
    if (offer == null) {
      return;
    }
    try {
      Appended appended = offer.outcome();
      long lastOffset = appended.lastOffset();
      awaitedOffset = resultAt(lastOffset) == Errors.NONE ? NOT_AWAITED : lastOffset;
      response
          .setBaseOffset(appended.baseOffset())
          .setLogAppendTimeMs(appended.logAppendTimeMs())
          .setLogStartOffset(appended.logStartOffset());
      long records = appended.duplicate() ? 0 : lastOffset - appended.baseOffset() + 1;
      found.topic().traffic().produced(records == 0 ? 0 : batch.sizeBytes(), records);
    } catch (IOException | RuntimeException rejected) {
      reject(rejected);
    }
    offer = null;
  }

  /** Whether the response must still wait for the high watermark. Any thread may ask. */
  boolean awaitsCommit() {
    return awaitedOffset != NOT_AWAITED && resultAt(awaitedOffset) == Errors.REQUEST_TIMED_OUT;
  }

  /** Whether only this broker's fsync can delay the commit. */
  boolean commitsByLocalSync() {
    return partition().settings().durability() == Durability.FSYNC
        && partition().state().isr.length == 1;
  }

  /** REQUEST_TIMED_OUT while the promise may still be kept. */
  private Errors resultAt(long lastOffset) {
    if (promise == Promise.COMMITTED) {
      return partition().commitResult(lastOffset);
    }
    if (promise == Promise.NOTHING || partition().tryAcknowledge(lastOffset)) {
      return Errors.NONE;
    }
    Errors result = partition().commitResult(lastOffset);
    return result == Errors.NOT_ENOUGH_REPLICAS_AFTER_APPEND ? Errors.NONE : result;
  }

  /** Ends the wait: the response gets an error unless its promise is kept. */
  void collectCommit() {
    if (awaitedOffset == NOT_AWAITED) {
      return;
    }
    Errors error = resultAt(awaitedOffset);
    if (error != Errors.NONE) {
      response.setErrorCode(
          (error == Errors.KAFKA_STORAGE_ERROR ? errors.ofClosedLog(found) : error).code());
    }
  }

  /** Puts the error for this exception into the response. */
  void reject(Exception cause) {
    guard = null;
    found.topic().traffic().produceFailed(batch.sizeBytes());
    if (cause instanceof InvalidBatchException invalid) {
      errors.noteInvalid(invalid, found);
      response
          .setErrorCode(BatchErrors.of(invalid, batch.bytes(), partition().settings()).code())
          .setErrorMessage(invalid.getMessage())
          .setRecordErrors(recordErrors(invalid))
          .setLogStartOffset(partition().offsets().start());
      return;
    }
    response.setErrorCode(errors.of(cause, found).code());
    if (cause instanceof ApiException || cause instanceof ProducerStateException) {
      response.setErrorMessage(cause.getMessage());
    }
  }

  private static List<BatchIndexAndErrorMessage> recordErrors(InvalidBatchException invalid) {
    return invalid.recordErrors().stream()
        .map(record ->
            new BatchIndexAndErrorMessage()
                .setBatchIndex(record.batchIndex())
                .setBatchIndexErrorMessage(record.message()))
        .toList();
  }

  /** Whether this broker has handed the partition over, and cannot name the new leader. */
  boolean isDeposed() {
    return partition() != null && partition().isDeposed();
  }

  Partition partition() {
    return found.partition();
  }

  SentBatch batch() {
    return batch;
  }

  Uuid topicId() {
    return found.topic().id();
  }

  TopicPartition name() {
    return new TopicPartition(found.topic().name(), response.index());
  }

  PartitionProduceResponse response() {
    return response;
  }
}
