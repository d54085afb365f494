package io.tidelog.activity;

import static io.tidelog.activity.Activity.msBetween;

import io.tidelog.activity.Change.Kind;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the coordinator has seen of one group: its clients, its changes, its progress. Thread-safe.
 */
public final class GroupTrail extends Recent.Entry {
  private static final int MAX_CHANGES = 32;
  private static final int MAX_PARTICIPANTS = 2_000;
  private static final int KEY_CHARS = 40;
  private static final int TRAIL_BYTES = 400;
  private static final int PARTICIPANT_BYTES = 200;
  private static final int CHANGE_BYTES = 120;
  private static final int TOPIC_BYTES = 100;

  /** Longer than the history of a stopped group reaches back. */
  private static final long TOPIC_MEMORY_MS = TimeUnit.HOURS.toMillis(2);

  /** How long a change or a silent client is kept. */
  private static final long MEMORY_MS = TimeUnit.MINUTES.toMillis(30);

  /** A longer pause between two commits is idleness, and no habit. */
  private static final long MAX_COMMIT_INTERVAL_MS = TimeUnit.MINUTES.toMillis(15);

  /** Between two readings of a group that has no members and sends nothing. */
  private static final long STOPPED_INTERVAL_MS = TimeUnit.MINUTES.toMillis(1);

  final String groupId;
  private final Recent<GroupTrail> table;
  private final Map<String, Seen> participants = new LinkedHashMap<>(2, 0.75f, true);
  private final Deque<Noted> changes = new ArrayDeque<>(1);
  private final Progress progress;

  /** When each topic was last seen in an assignment. */
  private final Map<String, Long> assignedNanos = new HashMap<>(2);

  private long topicBytes;

  /** A sum, because a join must not walk all members on the event loop. */
  private long participantBytes;

  private long readNanos;

  /**
   * A member, or a client that commits without being one.
   *
   * @param member see {@link #keyOf}; null for a client that assigns its partitions itself
   * @param knownMs since it joined, or since this node first saw it
   * @param commitAgoMs null if it has not committed
   * @param commitIntervalMs the shorter of its last two pauses between commits; 0 before the first
   */
  public record Participant(
      @Nullable String member,
      Caller caller,
      long knownMs,
      @Nullable Long commitAgoMs,
      long commitIntervalMs) {}

  private record Noted(
      Kind kind,
      String member,
      Caller caller,
      @Nullable String reason,
      long at,
      boolean mayHaveTimedOut) {}

  private static final class Seen {
    final boolean isMember;
    final Caller caller;
    final long sinceNanos;
    long lastNanos;
    boolean isAskedToJoin;
    boolean hasDeparted;
    int commits;
    long commitNanos;
    long pauseMs;
    long intervalMs;
    long rebalanceTimeoutMs;

    Seen(boolean isMember, Caller caller, long nowNanos) {
      this.isMember = isMember;
      this.caller = caller;
      this.sinceNanos = nowNanos;
    }

    long bytes() {
      return PARTICIPANT_BYTES + (isMember ? 2L : 4L) * caller.chars();
    }
  }

  GroupTrail(String groupId, Recent<GroupTrail> table, long nowNanos) {
    this.progress = new Progress(nowNanos);
    this.readNanos = nowNanos;
    this.groupId = groupId;
    this.table = table;
  }

  /** The end of a member id, which is random. Its start is the client id, and may be long. */
  public static String keyOf(String memberId) {
    return memberId.substring(Math.max(0, memberId.length() - KEY_CHARS));
  }

  private Seen participant(String memberId, Caller caller, long nowNanos) {
    String key = memberId.isEmpty() ? caller.user() + " " + caller : keyOf(memberId);
    Seen seen = participants.get(key);
    if (seen == null) {
      if (participants.size() == MAX_PARTICIPANTS) {
        forget(participants.keySet().iterator().next());
      }
      seen = new Seen(!memberId.isEmpty(), caller, nowNanos);
      participants.put(key, seen);
      participantBytes += seen.bytes();
      resize();
    }
    seen.lastNanos = nowNanos;
    return seen;
  }

  private void forget(String key) {
    Seen seen = participants.remove(key);
    participantBytes -= seen == null ? 0 : seen.bytes();
  }

  synchronized void seen(String memberId, Caller caller, boolean isAskedToJoin, long nowNanos) {
    participant(memberId, caller, nowNanos).isAskedToJoin |= isAskedToJoin;
  }

  synchronized void committed(String memberId, Caller caller, long nowNanos) {
    Seen seen = participant(memberId, caller, nowNanos);
    if (seen.commits > 0) {
      long pauseMs = Math.min(MAX_COMMIT_INTERVAL_MS, msBetween(seen.commitNanos, nowNanos));
      seen.intervalMs = seen.commits == 1 ? pauseMs : Math.min(pauseMs, seen.pauseMs);
      seen.pauseMs = pauseMs;
    }
    seen.commits = Math.min(2, seen.commits + 1);
    seen.commitNanos = nowNanos;
  }

  synchronized void joined(
      String memberId,
      Caller caller,
      @Nullable String reason,
      int rebalanceTimeoutMs,
      long nowNanos) {
    forget(keyOf(memberId));
    participant(memberId, caller, nowNanos).rebalanceTimeoutMs = rebalanceTimeoutMs;
    add(Kind.JOINED, memberId, caller, reason, nowNanos, false);
  }

  synchronized void rejoined(
      String memberId, Caller caller, @Nullable String reason, long nowNanos) {
    Seen seen = participant(memberId, caller, nowNanos);
    if (!seen.isAskedToJoin) {
      add(Kind.REJOINED, memberId, caller, reason, nowNanos, false);
    }
    seen.isAskedToJoin = false;
  }

  synchronized void departed(String memberId, Kind kind, @Nullable String reason, long nowNanos) {
    Seen seen = participants.get(keyOf(memberId));
    if (seen != null && !seen.hasDeparted) {
      seen.hasDeparted = true;
      // Clients send their max.poll.interval.ms as the rebalance timeout.
      boolean isOverdue = msBetween(seen.sinceNanos, nowNanos) >= seen.rebalanceTimeoutMs;
      add(kind, memberId, seen.caller, reason, nowNanos, kind == Kind.EXPELLED || isOverdue);
    }
  }

  private void add(
      Kind kind,
      String memberId,
      Caller caller,
      @Nullable String reason,
      long nowNanos,
      boolean mayHaveTimedOut) {
    if (changes.size() == MAX_CHANGES) {
      changes.removeFirst();
    }
    String words = reason == null || reason.isBlank() ? null : Caller.cut(reason);
    changes.addLast(new Noted(kind, keyOf(memberId), caller, words, nowNanos, mayHaveTimedOut));
    resize();
  }

  /** A caller is counted here too, because the table of clients may have forgotten it. */
  private void resize() {
    long size =
        TRAIL_BYTES + 2L * groupId.length() + progress.bytes() + participantBytes + topicBytes;
    for (Noted change : changes) {
      size += CHANGE_BYTES + 2L * change.caller.chars();
      size += change.reason == null ? 0 : 2L * change.reason.length();
    }
    table.resize(this, size);
  }

  /**
   * Notes the topics that are assigned now, and returns all that the history may cover. A member of
   * a classic group can assign itself any name, so it must not matter here whether a topic exists.
   */
  public synchronized List<String> assigned(Collection<String> topics, long nowNanos) {
    topics.forEach(topic -> assignedNanos.put(topic, nowNanos));
    assignedNanos.values().removeIf(nanos -> msBetween(nanos, nowNanos) > TOPIC_MEMORY_MS);
    topicBytes =
        assignedNanos.keySet().stream().mapToLong(topic -> TOPIC_BYTES + 2L * topic.length()).sum();
    resize();
    return List.copyOf(assignedNanos.keySet());
  }

  /** The oldest first. */
  public synchronized List<Change> changes(long nowNanos) {
    return changes.stream()
        .map(one ->
            new Change(
                one.kind,
                one.member,
                one.caller,
                one.reason,
                msBetween(one.at, nowNanos),
                one.mayHaveTimedOut))
        .toList();
  }

  public synchronized List<Participant> participants(long nowNanos) {
    List<Participant> all = new ArrayList<>();
    participants.forEach((key, seen) ->
        all.add(
            new Participant(
                seen.isMember ? key : null,
                seen.caller,
                msBetween(seen.sinceNanos, nowNanos),
                seen.commits == 0 ? null : Long.valueOf(msBetween(seen.commitNanos, nowNanos)),
                seen.intervalMs)));
    return all;
  }

  /** Whether the periodic survey reads this group now. The last reading saw all its commits. */
  public synchronized boolean takesReading(boolean isEmpty, long nowNanos) {
    boolean isStopped = isEmpty && readNanos - seenNanos > Activity.PRECISION_NANOS;
    if (isStopped && msBetween(readNanos, nowNanos) < STOPPED_INTERVAL_MS) {
      return false;
    }
    readNanos = nowNanos;
    return true;
  }

  /** Reads or changes the progress, and forgets what is old. */
  public synchronized <T> T withProgress(long nowNanos, Function<Progress, T> work) {
    T result = work.apply(progress);
    participants.values().removeIf(seen -> msBetween(seen.lastNanos, nowNanos) > MEMORY_MS);
    participantBytes = participants.values().stream().mapToLong(Seen::bytes).sum();
    // The last change says why a group is empty.
    while (changes.size() > 1 && msBetween(changes.getFirst().at, nowNanos) > MEMORY_MS) {
      changes.removeFirst();
    }
    resize();
    return result;
  }
}
