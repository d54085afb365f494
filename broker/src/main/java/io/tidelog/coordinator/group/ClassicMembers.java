package io.tidelog.coordinator.group;

import io.tidelog.storage.limit.Holding;
import io.tidelog.storage.limit.Limit;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData.JoinGroupRequestProtocol;
import org.apache.kafka.common.message.JoinGroupResponseData;
import org.apache.kafka.common.message.LeaveGroupResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * Estimates the heap for the members of classic groups. The coordinator writes no record for them
 * until a rebalance completes, so this follows their requests instead. Thread-safe.
 */
final class ClassicMembers {
  private static final int MEMBER_BYTES = 1024;
  private static final int PROTOCOL_BYTES = 128;
  private static final long EXPIRY_INTERVAL_MS = 1_000;

  private final Limit memory;
  private final LongSupplier elapsedMs;
  private final Map<Key, Member> members = new HashMap<>();
  private long nextExpiryMs = Long.MIN_VALUE;

  private record Key(String groupId, String memberId) {
    // The generated methods are slow until the optimizing compiler has inlined their handles.
    @Override
    public boolean equals(Object other) {
      return other instanceof Key key
          && memberId.equals(key.memberId)
          && groupId.equals(key.groupId);
    }

    @Override
    public int hashCode() {
      return 31 * groupId.hashCode() + memberId.hashCode();
    }
  }

  private static final class Member {
    private final Holding holding = new Holding();
    private final int sessionTimeoutMs;
    private long deadlineMs;

    Member(int sessionTimeoutMs, long deadlineMs) {
      this.sessionTimeoutMs = sessionTimeoutMs;
      this.deadlineMs = deadlineMs;
    }
  }

  ClassicMembers(Limit memory, LongSupplier elapsedMs) {
    this.memory = memory;
    this.elapsedMs = elapsedMs;
  }

  /** The estimate for the member that sends this request. Its id contains its client id. */
  static long bytesOf(JoinGroupRequestData join, String clientId) {
    long bytes = MEMBER_BYTES + (long) join.groupId().length() + join.protocolType().length();
    bytes += clientId == null ? 0 : 3L * clientId.length();
    bytes += join.groupInstanceId() == null ? 0 : 3L * join.groupInstanceId().length();
    for (JoinGroupRequestProtocol protocol : join.protocols()) {
      bytes += PROTOCOL_BYTES + (long) protocol.name().length() + protocol.metadata().length;
    }
    return bytes;
  }

  /**
   * How much a join would add. A member id that is unknown here adds nothing: either the
   * coordinator loaded the member from its log, or it rejects the id.
   */
  synchronized long growthOf(JoinGroupRequestData join, long bytes) {
    if (join.memberId().isEmpty()) {
      return bytes;
    }
    Member known = members.get(new Key(join.groupId(), join.memberId()));
    return known == null ? 0 : bytes - known.holding.size();
  }

  /** Counts the member that a response names, if the coordinator keeps one. */
  synchronized void joined(
      JoinGroupRequestData join, long bytes, String client, JoinGroupResponseData response) {
    boolean isPending = response.errorCode() == Errors.MEMBER_ID_REQUIRED.code();
    if (isPending || response.errorCode() == Errors.NONE.code()) {
      // A member needs no heartbeat while it waits for its assignment.
      long waitMs = isPending ? 0 : Math.max(0, join.rebalanceTimeoutMs());
      long deadlineMs = elapsedMs.getAsLong() + join.sessionTimeoutMs() + waitMs;
      Member member = new Member(join.sessionTimeoutMs(), deadlineMs);
      member.holding.resize(memory, bytes, client);
      release(members.put(new Key(join.groupId(), response.memberId()), member));
    }
  }

  /** A heartbeat or an assignment restarts the member's session. */
  synchronized void seen(String groupId, String memberId) {
    Member member = members.get(new Key(groupId, memberId));
    if (member != null) {
      member.deadlineMs = elapsedMs.getAsLong() + member.sessionTimeoutMs;
    }
  }

  /** Forgets the members that have left, and returns the response. */
  synchronized LeaveGroupResponseData left(String groupId, LeaveGroupResponseData response) {
    for (LeaveGroupResponseData.MemberResponse member : response.members()) {
      if (member.errorCode() == Errors.NONE.code()) {
        release(members.remove(new Key(groupId, member.memberId())));
      }
    }
    return response;
  }

  /** Forgets the members whose sessions have timed out. It looks at most once a second. */
  synchronized void expire() {
    long nowMs = elapsedMs.getAsLong();
    if (nowMs < nextExpiryMs) {
      return;
    }
    nextExpiryMs = nowMs + EXPIRY_INTERVAL_MS;
    for (Iterator<Member> all = members.values().iterator(); all.hasNext(); ) {
      Member member = all.next();
      if (member.deadlineMs < nowMs) {
        all.remove();
        release(member);
      }
    }
  }

  /** Forgets the members of the matching groups. */
  synchronized void forget(Predicate<String> groupIds) {
    for (Iterator<Map.Entry<Key, Member>> all = members.entrySet().iterator(); all.hasNext(); ) {
      Map.Entry<Key, Member> entry = all.next();
      if (groupIds.test(entry.getKey().groupId)) {
        release(entry.getValue());
        all.remove();
      }
    }
  }

  private void release(Member member) {
    if (member != null) {
      member.holding.resize(memory, 0, null);
    }
  }
}
