package io.tidelog.coordinator.group;

import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.coordinator.LazyCoordinator;
import io.tidelog.coordinator.LedPartitions;
import io.tidelog.coordinator.TransactionErrors;
import io.tidelog.coordinator.group.OffsetLedger.Commit;
import io.tidelog.storage.limit.Holding;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.producer.ProducerStateException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupMaxSizeReachedException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.StreamsGroupHeartbeatRequestData;
import org.apache.kafka.common.message.SyncGroupRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.coordinator.group.generated.ConsumerGroupMemberMetadataKey;
import org.apache.kafka.coordinator.group.generated.ShareGroupMemberMetadataKey;

/**
 * Rejects the requests that would grow the group coordinator beyond its limits, before it sees
 * them. A request that adds nothing always passes, and so does one for a partition that is not
 * loaded here, which the coordinator rejects with a retriable error. The methods throw one of
 * Kafka's API exceptions. Thread-safe.
 */
final class GroupLimits {
  /** The coordinator parses a subscription into objects that can be this many times as large. */
  private static final int SUBSCRIPTION_EXPANSION = 16;

  /**
   * The default size of a batch in {@code __consumer_offsets}, which holds a whole classic group.
   */
  private static final long USUAL_BATCH_BYTES = 1 << 20;

  /** An assignment up to this size is never rejected: a member's estimate is at least as large. */
  private static final int USUAL_ASSIGNMENT_BYTES = 1 << 10;

  private static final int JOIN_EPOCH = 0;

  private final Limits limits;
  private final LedPartitions led;
  private final int partitionCount;
  private final Map<Integer, GroupLedger> ledgers = new ConcurrentHashMap<>();
  private final ClassicMembers classicMembers;

  GroupLimits(Limits limits, LedPartitions led, int partitionCount, LongSupplier elapsedMs) {
    this.limits = limits;
    this.led = led;
    this.partitionCount = partitionCount;
    this.classicMembers = new ClassicMembers(limits.groupMemberBytes(), elapsedMs);
  }

  /** Starts to count a partition from zero, and returns the ledger for its records. */
  GroupLedger loading(int partition) {
    GroupLedger fresh = new GroupLedger(limits);
    limits.groupReserve().addShards(1);
    release(ledgers.put(partition, fresh));
    return fresh;
  }

  private void release(GroupLedger ledger) {
    if (ledger != null) {
      ledger.release();
      limits.groupReserve().addShards(-1);
    }
  }

  /** Counts a batch that was appended. */
  void written(MemoryRecords records, int partition) {
    GroupLedger ledger = ledgers.get(partition);
    if (ledger != null) {
      ledger.written(records);
    }
  }

  /** Frees what the groups of a partition have counted. */
  void unloaded(int partition) {
    classicMembers.forget(
        groupId -> LazyCoordinator.partitionFor(groupId, partitionCount) == partition);
    release(ledgers.remove(partition));
  }

  void unloadedAll() {
    ledgers.keySet().forEach(this::unloaded);
  }

  /** Null unless the group's partition is loaded. */
  private GroupLedger ledgerOf(String groupId) {
    int partition = LazyCoordinator.partitionFor(groupId, partitionCount);
    return led.isSettled(partition) ? ledgers.get(partition) : null;
  }

  ClassicMembers classicMembers() {
    return classicMembers;
  }

  /** Runs a JoinGroup if it fits, and counts its member while it waits and afterwards. */
  CompletableFuture<JoinGroupResponseData> join(
      JoinGroupRequestData request,
      String clientId,
      String client,
      Supplier<CompletableFuture<JoinGroupResponseData>> join) {
    Limit memory = limits.groupMemberBytes();
    long bytes = ClassicMembers.bytesOf(request, clientId);
    GroupLedger ledger = ledgerOf(request.groupId());
    if (ledger != null) {
      checkGroup(ledger, request.groupId(), client);
      checkMember(request.groupId(), client, classicMembers.growthOf(request, bytes));
      if (bytes > USUAL_BATCH_BYTES) {
        checkMember(request.groupId(), client, bytes * SUBSCRIPTION_EXPANSION);
      }
    }
    CompletableFuture<JoinGroupResponseData> joining = join.get();
    Holding waiting = new Holding();
    waiting.resize(memory, bytes, client);
    return joining.whenComplete((response, failure) -> {
      if (response != null) {
        classicMembers.joined(request, bytes, client, response);
      }
      waiting.resize(memory, 0, null);
    });
  }

  /** The leader of a classic group chooses the size of the assignments. */
  void check(SyncGroupRequestData request, String client) {
    long bytes = 0;
    for (var member : request.assignments()) {
      bytes += 2L * Math.max(0, member.assignment().length - USUAL_ASSIGNMENT_BYTES);
    }
    GroupLedger ledger = bytes == 0 ? null : ledgerOf(request.groupId());
    if (ledger != null) {
      checkMember(request.groupId(), client, bytes - ledger.classicGroupBytes(request.groupId()));
      ledger.writing(request.groupId(), client);
    }
  }

  void check(ConsumerGroupHeartbeatRequestData request, String client) {
    checkSubscription(
        request.groupId(),
        request.memberEpoch(),
        request.subscribedTopicNames(),
        request.subscribedTopicRegex(),
        new ConsumerGroupMemberMetadataKey()
            .setGroupId(request.groupId())
            .setMemberId(request.memberId()),
        client);
  }

  void check(ShareGroupHeartbeatRequestData request, String client) {
    checkSubscription(
        request.groupId(),
        request.memberEpoch(),
        request.subscribedTopicNames(),
        null,
        new ShareGroupMemberMetadataKey()
            .setGroupId(request.groupId())
            .setMemberId(request.memberId()),
        client);
  }

  /**
   * @param member the key of the record that holds the member's subscription
   */
  private void checkSubscription(
      String groupId,
      int epoch,
      List<String> topics,
      String regex,
      ApiMessage member,
      String client) {
    if (epoch < JOIN_EPOCH || (epoch != JOIN_EPOCH && topics == null && regex == null)) {
      return;
    }
    GroupLedger ledger = ledgerOf(groupId);
    if (ledger == null) {
      return;
    }
    long size = regex == null ? 0 : regex.length();
    for (String topic : topics == null ? List.<String>of() : topics) {
      size += topic.length() + 1;
    }
    checkGroup(ledger, groupId, client);
    checkMember(
        groupId, client, GroupLedger.memberRecordBytes(size) - ledger.bytesOfRecord(member));
  }

  /** The share coordinator limits the partitions. */
  void check(AlterShareGroupOffsetsRequestData request, String client) {
    GroupLedger ledger = ledgerOf(request.groupId());
    if (ledger != null) {
      checkGroup(ledger, request.groupId(), client);
    }
  }

  void check(StreamsGroupHeartbeatRequestData request, int version, String client) {
    GroupLedger ledger = ledgerOf(request.groupId());
    if (ledger != null && request.memberEpoch() == JOIN_EPOCH) {
      checkGroup(ledger, request.groupId(), client);
      int size = request.size(new ObjectSerializationCache(), (short) version);
      checkMember(request.groupId(), client, GroupLedger.memberRecordBytes(size));
    }
  }

  void check(OffsetCommitRequestData request, String client) {
    List<Commit> offsets = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var p : topic.partitions()) {
        p.setCommittedMetadata(GroupLoader.shared(p.committedMetadata()));
        offsets.add(
            GroupLedger.commitOf(
                request.groupId(), topic.name(), p.partitionIndex(), p.committedMetadata()));
      }
    }
    checkOffsets(request.groupId(), offsets, client);
  }

  void check(TxnOffsetCommitRequestData request, String client) {
    List<Commit> offsets = new ArrayList<>();
    for (var topic : request.topics()) {
      for (var p : topic.partitions()) {
        p.setCommittedMetadata(GroupLoader.shared(p.committedMetadata()));
        offsets.add(
            GroupLedger.commitOf(
                request.groupId(), topic.name(), p.partitionIndex(), p.committedMetadata()));
      }
    }
    checkOffsets(request.groupId(), offsets, client);
    Limit memory = limits.committedOffsetBytes();
    // Each open transaction keeps its own copy, even of an offset that exists.
    if (memory.isOverrun()
        && !limits.pool().hasRoomFor(1)
        && !memory.hasRoomFor(offsets.stream().mapToLong(Commit::pendingBytes).sum(), client)) {
      throw new PolicyViolationException(
          memory.reject("transactional offsets of " + name(request.groupId()), client));
    }
    int partition = LazyCoordinator.partitionFor(request.groupId(), partitionCount);
    try {
      // The coordinator takes the guard for this commit, but does not say for which client.
      led.find(new TopicPartition(Topic.GROUP_METADATA_TOPIC_NAME, partition))
          .ifPresent(own -> own.partition().claimProducer(request.producerId(), client));
    } catch (ProducerStateException rejected) {
      throw TransactionErrors.of(rejected);
    }
  }

  private void checkOffsets(String groupId, List<Commit> offsets, String client) {
    GroupLedger ledger = ledgerOf(groupId);
    if (ledger == null) {
      return;
    }
    checkGroup(ledger, groupId, client);
    Limit memory = limits.committedOffsetBytes();
    if (!memory.hasRoomFor(ledger.growthOf(offsets), client)) {
      throw new PolicyViolationException(memory.reject("new offsets of " + name(groupId), client));
    }
  }

  private void checkGroup(GroupLedger ledger, String groupId, String client) {
    Limit groups = limits.groups();
    if (!groups.hasRoomFor(1) && !ledger.hasGroup(groupId) && !groups.hasRoomFor(1, client)) {
      throw new PolicyViolationException(groups.reject("the new " + name(groupId), client));
    }
    ledger.writing(groupId, client);
  }

  private void checkMember(String groupId, String client, long growthBytes) {
    classicMembers.expire();
    Limit memory = limits.groupMemberBytes();
    if (!memory.hasRoomFor(growthBytes, client)) {
      throw new GroupMaxSizeReachedException(memory.reject("a member of " + name(groupId), client));
    }
  }

  Optional<Long> lastCommitMs(String groupId) {
    return Optional.ofNullable(ledgerOf(groupId)).flatMap(ledger -> ledger.lastCommitMs(groupId));
  }

  private static String name(String groupId) {
    return "group \"" + Printable.of(groupId) + "\"";
  }
}
