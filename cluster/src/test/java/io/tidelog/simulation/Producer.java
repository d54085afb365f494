package io.tidelog.simulation;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Sends batches with up to five in flight on a connection, and retries them as one of two client
 * libraries does with its defaults.
 */
abstract class Producer extends Client {
  /** Begins the values that must be committed at most once, and in the order of their numbers. */
  static final String IDEMPOTENT = "i";

  private static final int MAX_IN_FLIGHT = 5;

  /** Few keys change all the time. The others keep a value or a tombstone for seconds. */
  private static final int HOT_KEYS = 3;

  private static final int KEYS = 25;

  /** The client libraries. */
  enum Library {
    /** Retries one batch at a time, and uses transaction protocol version 2. */
    JAVA(13),
    /**
     * Waits for all responses and then retries all batches at once. It bumps its epoch after any
     * OUT_OF_ORDER_SEQUENCE_NUMBER, and uses transaction protocol version 1.
     */
    LIBRDKAFKA(10);

    private final int produceVersion;

    Library(int produceVersion) {
      this.produceVersion = produceVersion;
    }
  }

  final Library library;

  /** No new batch or transaction begins once this is false. */
  boolean isActive = true;

  long producerId = RecordBatch.NO_PRODUCER_ID;
  short epoch = RecordBatch.NO_PRODUCER_EPOCH;

  /** How far the timestamps of its values are ahead of the clock. */
  long eventTimeShiftMs;

  private final int acks;
  private final String transactionalId;
  private final Map<History, Lane> lanes = new LinkedHashMap<>();

  /** The partitions that have acknowledged a batch with this producer id. */
  private final Set<History> knownTo = new HashSet<>();

  private final Map<Integer, Connection> connections = new HashMap<>();

  /** The batches for one partition that have no final response yet. */
  private static final class Lane {
    final History partition;
    final List<Batch> batches = new ArrayList<>();

    /** For the report of a failure. */
    final List<Attempt> attempts = new ArrayList<>();

    int nextSequence;
    int sentBatches;
    long requests;
    long acknowledgedRequest;
    boolean isBackingOff;
    boolean needsEpochBump;

    Lane(History partition) {
      this.partition = partition;
    }
  }

  private record Attempt(long endMs, int sequence, Errors error) {}

  private static final class Batch {
    final List<SimpleRecord> records = new ArrayList<>();
    Runnable then;

    /** Negative until it is first sent in this epoch. */
    int sequence = -1;

    /** How many batches were sent before it got its sequence number. */
    int index;

    boolean isInFlight;

    /** Whether an attempt has ended without saying that the batch was not written. */
    boolean mayBeWritten;

    /**
     * Whether a later batch was on another connection before the partition knew the producer. The
     * broker cannot order the two.
     */
    boolean mayBeOvertaken;

    /** The connection of its last request. */
    Connection connection;

    /** The number of its last request in its lane. */
    long request;

    List<String> values() {
      return records.stream()
          .filter(record -> record.value() != null)
          .map(record -> Utils.utf8(record.value()))
          .toList();
    }
  }

  /** The transactional id may be null. */
  Producer(Simulation sim, int acks, String transactionalId) {
    super(sim);
    this.acks = acks;
    this.transactionalId = transactionalId;
    this.library = events.percent(60) ? Library.JAVA : Library.LIBRDKAFKA;
  }

  /** A batch has failed, and cannot be retried. */
  abstract void failed(History partition, Errors error);

  /** Drops the batches without a response, and begins all sequences at 0. */
  final void become(long id, short newEpoch) {
    if (id != producerId) {
      knownTo.clear();
    }
    producerId = id;
    epoch = newEpoch;
    dropBatches();
  }

  final void dropBatches() {
    lanes.keySet().forEach(this::progressed);
    lanes.clear();
  }

  /** The number of batches without a final response. */
  final int pending() {
    return lanes.values().stream().mapToInt(lane -> lane.batches.size()).sum();
  }

  /**
   * Writes one batch.
   *
   * @param transaction null outside of one
   * @param then runs when it is acknowledged
   */
  final void write(History partition, Entry.Transaction transaction, Runnable then) {
    Header[] headers =
        transaction == null
            ? new Header[0]
            : new Header[] {
              new RecordHeader(Entry.NUMBER, Utils.utf8(Long.toString(transaction.number())))
            };
    Batch batch = new Batch();
    batch.then = then;
    for (int left = events.random.nextInt(1, 4); left > 0; left--) {
      String key = "k" + events.random.nextInt(events.percent(80) ? HOT_KEYS : KEYS);
      byte[] value =
          partition.topic.isCompacted() && events.percent(30)
              ? null
              : Utils.utf8((producerId >= 0 ? IDEMPOTENT : "v") + sim.nextValue());
      long timestampMs = events.clock.millis() + (value == null ? 0 : eventTimeShiftMs);
      batch.records.add(new SimpleRecord(timestampMs, Utils.utf8(key), value, headers));
    }
    enqueue(partition, batch);
  }

  /** Writes one record outside of a transaction. A null value deletes the key. */
  final void put(History partition, String key, String value) {
    Batch batch = new Batch();
    batch.then = () -> {};
    batch.records.add(
        new SimpleRecord(
            events.clock.millis(), Utils.utf8(key), value == null ? null : Utils.utf8(value)));
    enqueue(partition, batch);
  }

  private void enqueue(History partition, Batch batch) {
    Lane lane = lanes.computeIfAbsent(partition, Lane::new);
    lane.batches.add(batch);
    waitsFor(partition);
    drain(lane);
  }

  private void drain(Lane lane) {
    if (lane.isBackingOff || lane.batches.isEmpty() || lanes.get(lane.partition) != lane) {
      return;
    }
    boolean isIdle = lane.batches.stream().noneMatch(batch -> batch.isInFlight);
    if (lane.needsEpochBump) {
      if (!isIdle) {
        return;
      }
      bumpEpoch(lane);
    }
    int leader = stateOf(lane.partition).leader;
    if (leader < 0) {
      backOff(lane);
      return;
    }
    Connection connection =
        connections.compute(
            leader, (id, old) -> old == null || old.isClosed() ? new Connection(sim, id) : old);
    for (int i = 0; i < Math.min(MAX_IN_FLIGHT, lane.batches.size()); i++) {
      Batch batch = lane.batches.get(i);
      if (batch.isInFlight) {
        continue;
      }
      boolean mayRetry = library == Library.JAVA ? i == 0 : isIdle;
      if (connection.inFlight() >= MAX_IN_FLIGHT || (batch.sequence >= 0 && !mayRetry)) {
        return;
      }
      send(connection, lane, batch);
    }
  }

  /** The broker cannot recognize a batch that comes again with another epoch. */
  private void bumpEpoch(Lane lane) {
    events.count("epoch bump");
    epoch++;
    lane.needsEpochBump = false;
    lane.nextSequence = 0;
    for (Batch batch : lane.batches) {
      batch.sequence = -1;
      if (batch.mayBeWritten) {
        lane.partition.renumbered.addAll(batch.values());
      }
    }
  }

  private void backOff(Lane lane) {
    if (!lane.isBackingOff) {
      lane.isBackingOff = true;
      backOff(() -> {
        lane.isBackingOff = false;
        drain(lane);
      });
    }
  }

  private void send(Connection connection, Lane lane, Batch batch) {
    if (batch.sequence < 0) {
      batch.sequence = lane.nextSequence;
      batch.index = lane.sentBatches++;
      lane.nextSequence += batch.records.size();
    }
    MemoryRecordsBuilder builder =
        MemoryRecords.builder(
            ByteBuffer.allocate(256), Compression.NONE, TimestampType.CREATE_TIME, 0);
    if (producerId >= 0) {
      builder.setProducerState(producerId, epoch, batch.sequence, transactionalId != null);
    }
    batch.records.forEach(builder::append);
    History partition = lane.partition;
    ProduceRequestData request =
        new ProduceRequestData()
            .setAcks((short) acks)
            .setTimeoutMs(1200)
            .setTransactionalId(transactionalId);
    request
        .topicData()
        .add(
            new TopicProduceData()
                .setName(partition.topic.name())
                .setTopicId(partition.topic.id())
                .setPartitionData(
                    List.of(
                        new PartitionProduceData()
                            .setIndex(partition.index)
                            .setRecords(builder.build()))));
    batch.isInFlight = true;
    batch.connection = connection;
    batch.request = ++lane.requests;
    mayOvertake(lane, batch, earlier -> earlier.connection != connection);
    int lostTails = partition.lostTails;
    connection.send(
        request,
        library.produceVersion,
        response -> {
          batch.isInFlight = false;
          if (response == null && lane.batches.contains(batch)) {
            mayOvertake(lane, batch, earlier -> true); // Its request may still arrive.
          }
          if (lanes.get(partition) == lane) {
            PartitionProduceResponse result =
                response instanceof ProduceResponseData data && lostTails == partition.lostTails
                    ? data.responses().iterator().next().partitionResponses().get(0)
                    : new PartitionProduceResponse().setErrorCode(Errors.NETWORK_EXCEPTION.code());
            responded(lane, batch, result);
          }
          List.copyOf(lanes.values()).forEach(this::drain);
        });
    if (connection.inFlight() == MAX_IN_FLIGHT) {
      events.count("five batches in flight");
    }
  }

  private void mayOvertake(Lane lane, Batch batch, Predicate<Batch> isOnOtherConnection) {
    if (!knownTo.contains(lane.partition)
        && (transactionalId == null || library == Library.LIBRDKAFKA)) {
      for (Batch earlier : lane.batches.subList(0, lane.batches.indexOf(batch))) {
        if (isOnOtherConnection.test(earlier)) {
          earlier.mayBeOvertaken = true;
          lane.partition.sentAsUnknown.addAll(earlier.values());
        }
      }
    }
  }

  private void responded(Lane lane, Batch batch, PartitionProduceResponse result) {
    History partition = lane.partition;
    Errors error = errorOf(result.errorCode(), ApiKeys.PRODUCE);
    lane.attempts.add(new Attempt(events.nowMs(), batch.sequence, error));
    if (error == Errors.NONE) {
      // A partition caches five batches. The acknowledgements of later ones let more follow.
      if (lane.sentBatches - batch.index > MAX_IN_FLIGHT) {
        events.count("retry behind five later batches");
      }
      lane.batches.remove(batch);
      lane.acknowledgedRequest = Math.max(lane.acknowledgedRequest, batch.request);
      knownTo.add(partition);
      for (int i = 0; acks == -1 && i < batch.records.size(); i++) {
        SimpleRecord record = batch.records.get(i);
        partition.acknowledged(
            result.baseOffset() + i,
            Utils.utf8(record.key()),
            record.value() == null ? null : Utils.utf8(record.value()));
      }
      progressed(partition);
      if (!lane.batches.isEmpty()) {
        waitsFor(partition);
      }
      batch.then.run();
    } else if (isRetriable(error)) {
      batch.mayBeWritten = true;
      backOff(lane);
    } else if (error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER) {
      outOfOrder(lane, batch);
    } else {
      failed(partition, error);
    }
  }

  /**
   * For the oldest batch librdkafka fails for good, and Java's producer may store records twice.
   */
  private void outOfOrder(Lane lane, Batch batch) {
    boolean isOldest = lane.batches.get(0) == batch;
    if (isOldest && !lane.needsEpochBump) {
      // As in Kafka, a marker that is dated back lets its producer expire on the other brokers.
      // Version 2 begins each transaction with sequence 0, so it does not notice.
      boolean mayHaveExpired =
          transactionalId != null
              && library != Library.JAVA
              && sim.machines.stream().anyMatch(one -> one.wasClockBehind);
      events.check(
          batch.mayBeOvertaken
              || mayHaveExpired
              || batch.request < lane.acknowledgedRequest
              || lane.partition.mayRejectSequence(producerId, batch.values()),
          "Producer %d (%s) of %s got OUT_OF_ORDER_SEQUENCE_NUMBER for its oldest batch, with epoch %d and sequence %d, after %s",
          producerId,
          library,
          lane.partition,
          epoch,
          batch.sequence,
          lane.attempts.subList(Math.max(0, lane.attempts.size() - 20), lane.attempts.size()));
      events.count("explained sequence error");
      lane.batches.forEach(each -> lane.partition.sentAsUnknown.addAll(each.values()));
    }
    if (transactionalId != null && isOldest) {
      failed(lane.partition, Errors.OUT_OF_ORDER_SEQUENCE_NUMBER);
      return;
    }
    lane.needsEpochBump |= transactionalId == null && (isOldest || library == Library.LIBRDKAFKA);
    backOff(lane);
  }

  static boolean isRetriable(Errors error) {
    return error.exception() instanceof RetriableException;
  }
}
