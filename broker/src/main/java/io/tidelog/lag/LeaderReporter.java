package io.tidelog.lag;

import io.tidelog.activity.Activity;
import io.tidelog.activity.Caller;
import io.tidelog.activity.Progress;
import io.tidelog.lag.LeaderReport.Wanted;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.config.RetentionClock;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes this node's {@link LeaderReport}. It asks no other node, and may wait for a disk. */
record LeaderReporter(
    MetadataCache cache, Activity activity, Arrivals arrivals, Surroundings around) {
  private static final Logger LOG = LoggerFactory.getLogger(LeaderReporter.class);

  /** After this time a report reads no more records, and leaves their ages unknown. */
  private static final long READING_NANOS = TimeUnit.SECONDS.toNanos(1);

  LeaderReport report(LeaderReport.Query query) {
    long startNanos = around.platform().nanoTime();
    LeaderReport.Inquiry inquiry = query.inquiry();
    List<LeaderReport.Log> logs = new ArrayList<>();
    for (Wanted wanted : query.wanted()) {
      Topic topic = cache.find(wanted.topic()).orElse(null);
      Partition leader = topic == null ? null : topic.partition(wanted.partition()).orElse(null);
      // A new leader's high watermark may be too low, so ListOffsets does not return it either.
      if (leader != null
          && leader.isLeader()
          && (leader.isClosed() || leader.isHighWatermarkCurrent())) {
        boolean hasTime = around.platform().nanoTime() - startNanos < READING_NANOS;
        LogFacts facts = factsOf(leader, hasTime ? wanted.offset() : null, inquiry);
        logs.add(new LeaderReport.Log(wanted, facts));
      }
    }
    Set<String> topics = query.wanted().stream().map(Wanted::topic).collect(Collectors.toSet());
    if (inquiry == null) {
      return new LeaderReport(
          logs,
          activity.readers(
              any -> true,
              topics::contains,
              one -> one.skip() != null && one.skip().agoMs() < Progress.LOSS_MEMORY_MS),
          List.of(),
          List.of());
    }
    Set<Caller> named = Set.copyOf(inquiry.callers());
    // A coordinator of 0.8 names no users.
    Predicate<Caller> callers = one -> named.contains(one) || named.contains(one.withUser(null));
    List<GroupFacts.Failure> errors = new ArrayList<>();
    activity.troubles(
        inquiry.group(),
        callers,
        (caller, trouble) -> errors.add(new GroupFacts.Failure(caller, trouble)));
    errors.removeIf(
        one -> one.trouble().missesTopic() && cache.find(one.trouble().topic()).isPresent());
    return new LeaderReport(
        logs,
        activity.readers(callers, topics::contains, any -> true),
        errors,
        activity.seekers(inquiry.group()));
  }

  private LogFacts factsOf(
      Partition leader, @Nullable Long offset, LeaderReport.@Nullable Inquiry inquiry) {
    LogView view = leader.offsets();
    if (leader.isClosed()) {
      return unread(view, view.start(), "is offline, because its log is closed");
    }
    if (offset == null) {
      return unread(view, view.start(), null);
    }
    long from = Math.max(offset, view.start());
    try {
      FirstRecord first = FirstRecord.from(leader, from, inquiry != null && !inquiry.skipsCrc());
      Long openMs =
          inquiry != null && view.stable() < view.highWatermark()
              ? Long.valueOf(openMs(leader, FirstRecord.from(leader, view.stable(), false)))
              : null;
      long end = view.highWatermark();
      long next = Math.min(first.offset(), end);
      long ageMs = next == end ? 0 : Math.max(1, ageOf(leader, first));
      LogSettings settings = leader.settings();
      return new LogFacts(
          view.start(),
          view.stable(),
          end,
          next,
          ageMs,
          openMs,
          first.isCorrupt() ? "cannot be read at offset " + next + ", which is corrupt" : null,
          retentionLeftMs(settings, first, ageMs),
          retentionLeftOffsets(settings, view, next));
    } catch (IOException | RuntimeException e) {
      // Retention or a new leader may have changed the log meanwhile.
      LOG.debug("The first unread record of {} is unknown", leader.topicPartition(), e);
      return unread(view, Math.min(from, view.highWatermark()), null);
    }
  }

  private static LogFacts unread(LogView view, long next, @Nullable String damage) {
    return new LogFacts(
        view.start(), view.stable(), view.highWatermark(), next, null, null, damage, null, null);
  }

  private long ageOf(Partition leader, FirstRecord record) {
    return arrivals.ageMs(leader, record.offset(), ageByTimestamp(record));
  }

  /** A transaction that began minutes ago may hold a record with a timestamp of years ago. */
  private long openMs(Partition leader, FirstRecord first) {
    return arrivals.confirmedAgeMs(leader, first.offset(), ageByTimestamp(first));
  }

  private @Nullable Long ageByTimestamp(FirstRecord record) {
    return record.timestampMs() == null
        ? null
        : Long.valueOf(around.clock().millis() - record.timestampMs());
  }

  private @Nullable Long retentionLeftMs(LogSettings settings, FirstRecord first, long ageMs) {
    if (!settings.deletes() || settings.retentionMs() < 0) {
      return null;
    }
    Long byTimestamp = ageByTimestamp(first);
    boolean isByTimestamp =
        settings.retentionClock() == RetentionClock.RECORD && byTimestamp != null;
    return Math.max(0, settings.retentionMs() - (isByTimestamp ? Math.max(0, byTimestamp) : ageMs));
  }

  private static @Nullable Long retentionLeftOffsets(
      LogSettings settings, LogView view, long next) {
    if (!settings.deletes() || settings.retentionBytes() < 0 || view.sizeBytes() == 0) {
      return null;
    }
    double perByte = (double) (view.end() - view.localStart()) / view.sizeBytes();
    return Math.max(0, (long) (settings.retentionBytes() * perByte) - (view.end() - next));
  }
}
