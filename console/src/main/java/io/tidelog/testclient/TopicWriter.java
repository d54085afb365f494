package io.tidelog.testclient;

import io.tidelog.replica.Topic;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.NullMarked;

/** Creates a topic, or produces one record, which is never repeated once it may be in a log. */
@NullMarked
record TopicWriter(RunningBrokers brokers, String name, Wait deadline) {
  /** The last version that names the topic. */
  private static final int PRODUCE_VERSION = 12;

  private static final int CREATE_TOPICS_VERSION = 7;

  Topic create(int partitions, Map<String, String> configs) throws NotYet, InterruptedException {
    if (partitions < 1) {
      throw new IllegalArgumentException(
          "Invalid partition count " + partitions + " for topic " + name + ": expected 1 or more.");
    }
    var wanted = new CreatableTopic().setName(name).setNumPartitions(partitions);
    configs.forEach((key, value) ->
        wanted.configs().add(new CreatableTopicConfig().setName(key).setValue(value)));
    var request = new CreateTopicsRequestData().setTimeoutMs((int) deadline.leftMs());
    request.topics().add(wanted.setReplicationFactor(CreateTopicsRequest.NO_REPLICATION_FACTOR));
    var sent =
        brokers.newest().send(request, CREATE_TOPICS_VERSION, CreateTopicsResponseData.class);
    var result = awaitCreation(sent).topics().iterator().next();
    Errors error = Errors.forCode(result.errorCode());
    if (error != Errors.NONE && error != Errors.TOPIC_ALREADY_EXISTS) {
      throw new IllegalArgumentException(
          "Cannot create topic %s: %s"
              .formatted(name, Objects.requireNonNullElse(result.errorMessage(), error.message())));
    }
    Topic topic = brokers.find(name).orElseThrow(() -> new NotYet("No broker knows it yet."));
    if (topic.partitionCount() != partitions) {
      throw new IllegalArgumentException(
          "Cannot create topic %s with %d partitions: it exists with %d."
              .formatted(name, partitions, topic.partitionCount()));
    }
    return topic;
  }

  StoredRecord write(NewRecord record, long nowMs) throws NotYet, InterruptedException {
    long timestampMs = Objects.requireNonNullElse(record.timestampMs(), nowMs);
    if (timestampMs < 0) {
      throw new IllegalArgumentException(
          "Invalid timestamp " + timestampMs + ": expected a time from 1970 on.");
    }
    byte[] key = record.key();
    byte[] value = record.value();
    List<StoredRecord.Header> headers = record.headers();
    Topic topic = findOrCreate();
    int index = partitionOf(record, topic.partitionCount());
    Header[] encoded =
        headers.stream()
            .map(one -> new RecordHeader(one.key(), one.value()))
            .toArray(Header[]::new);
    PartitionProduceResponse result =
        produce(
            brokers.leaderOf(topic, index).broker(),
            index,
            new SimpleRecord(timestampMs, key, value, encoded));
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.NONE) {
      long storedMs = result.logAppendTimeMs() >= 0 ? result.logAppendTimeMs() : timestampMs;
      return new StoredRecord(name, index, result.baseOffset(), storedMs, key, value, headers);
    }
    String reason =
        "%s-%d returned %s: %s"
            .formatted(
                name,
                index,
                error,
                Objects.requireNonNullElse(result.errorMessage(), error.message()));
    if (result.baseOffset() >= 0) {
      throw mayBeStored(reason);
    } else if (error == Errors.KAFKA_STORAGE_ERROR) {
      throw new IllegalStateException(reason);
    } else if (error.exception() instanceof RetriableException) {
      throw new NotYet(reason);
    }
    throw new IllegalArgumentException(reason);
  }

  private int partitionOf(NewRecord record, int count) {
    Integer given = record.partition();
    if (given == null) {
      byte[] key = record.key();
      return key == null ? 0 : Utils.toPositive(Utils.murmur2(key)) % count;
    } else if (given < 0 || given >= count) {
      throw new IllegalArgumentException(
          "Invalid partition %d: the topic %s has %s."
              .formatted(given, name, Plural.count(count, "partition")));
    }
    return given;
  }

  private Topic findOrCreate() throws NotYet, InterruptedException {
    LocalBroker broker = brokers.newest();
    Topic existing = broker.node().cache().find(name).orElse(null);
    if (existing != null) {
      return existing;
    } else if (!broker.node().cache().settings().createsTopicsOnDemand()) {
      throw new IllegalArgumentException(brokers.unknownTopic(name));
    } else if (!broker.mayCreate(name)) {
      throw new TopicAuthorizationException(
          "The topic %s does not exist, and the user lacks the permission CREATE on it."
              .formatted(Escape.of(name)));
    }
    return awaitCreation(broker.node().autoCreator().findOrCreate(name));
  }

  /** Another attempt would only repeat a rejection. */
  private <T> T awaitCreation(CompletableFuture<T> creation) throws NotYet, InterruptedException {
    try {
      return deadline.result("Creating the topic", creation);
    } catch (NotYet failed) {
      Throwable cause = creation.state() == Future.State.FAILED ? creation.exceptionNow() : null;
      if (cause instanceof InvalidTopicException || cause instanceof PolicyViolationException) {
        throw new IllegalArgumentException(
            "Cannot create topic %s: %s".formatted(Escape.of(name), cause.getMessage()));
      }
      throw failed;
    }
  }

  private PartitionProduceResponse produce(LocalBroker leader, int index, SimpleRecord record)
      throws InterruptedException {
    var batch =
        new PartitionProduceData()
            .setIndex(index)
            .setRecords(MemoryRecords.withRecords(Compression.NONE, record));
    var request =
        new ProduceRequestData().setAcks((short) -1).setTimeoutMs((int) deadline.leftMs());
    request.topicData().add(new TopicProduceData().setName(name).setPartitionData(List.of(batch)));
    try {
      var sent = leader.send(request, PRODUCE_VERSION, ProduceResponseData.class);
      var response = deadline.result("Writing to " + name + "-" + index, sent);
      return response.responses().iterator().next().partitionResponses().get(0);
    } catch (NotYet unknown) {
      throw mayBeStored(unknown.reason());
    }
  }

  private static IllegalStateException mayBeStored(String reason) {
    return new IllegalStateException("The record may or may not be stored. " + reason);
  }
}
