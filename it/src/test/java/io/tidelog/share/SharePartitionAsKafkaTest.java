package io.tidelog.share;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.consumer.internals.AutoOffsetResetStrategy;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.server.share.persister.PersisterStateBatch;
import org.junit.jupiter.api.Test;

/**
 * Gives {@link InFlightRecords} and Kafka's SharePartition the same random operations. After each
 * it compares the result and the next offset. Whenever no write is pending it also compares the
 * start offset, every record's state, owner and delivery count, the stored state and the dead
 * letters.
 *
 * <p>Left out are the inputs on which Kafka's class throws, and the cases in which Tidelog differs
 * on purpose (decision 0076): a log start offset that passes acquired records, a failed write of an
 * expired lock or a dead letter, and compacted offsets in a gap of the stored state, which Kafka
 * keeps fetching.
 */
class SharePartitionAsKafkaTest {
  private static final int STEPS = 150;
  private static final List<String> MEMBERS = List.of("a", "b", "c");

  @Test
  void random_operations_have_the_results_of_kafkas_share_partition() throws Exception {
    long first = Long.getLong("share.seed", 0);
    int seeds = Integer.getInteger("share.seeds", Sample.isLongRun() ? 5000 : 150);
    Map<String, Integer> counts = new TreeMap<>();
    for (long seed = first; seed < first + seeds; seed++) {
      new Run(seed, counts, UnaryOperator.identity()).run();
    }
    assertThat(counts)
        .as("what the seeds went through")
        .containsKeys(
            "record limit",
            "whole batches",
            "last delivery",
            "aborted",
            "compacted",
            "log start",
            "failed write",
            "reload with a gap",
            "dead letter",
            "full window",
            "NONE",
            "INVALID_RECORD_STATE",
            "INVALID_REQUEST");
  }

  @Test
  void the_comparison_finds_a_window_that_is_one_record_too_large() {
    UnaryOperator<ShareGroupSettings> flaw =
        right ->
            settings(
                right.deliveryCountLimit(),
                right.maxRecordLocks() + 1,
                right.allowsRenewal(),
                right.deadLetterTopic());
    assertThatThrownBy(
            () -> {
              for (long seed = 0; seed < 20; seed++) {
                new Run(seed, new TreeMap<>(), flaw).run();
              }
            })
        .hasMessageContaining("Kafka has");
  }

  private static ShareGroupSettings settings(int limit, int locks, boolean renews, String topic) {
    return new ShareGroupSettings(
        1000, limit, locks, renews, true, AutoOffsetResetStrategy.EARLIEST, topic, false, 0, 0);
  }

  private static final class Run {
    private final long seed;
    private final SplittableRandom random;
    private final Map<String, Integer> counts;
    private final ShareGroupSettings settings;
    private final ShareGroupSettings ourSettings;
    private final boolean hasAborts;
    private final boolean hasCompaction;
    private final int releasePercent;
    private final List<Batch> log = new ArrayList<>();
    private final List<String> trace = new ArrayList<>();
    private final Map<Long, String> letters = new TreeMap<>();
    private long logStart;
    private long logEnd;
    private long nowMs;
    private boolean wasLoadedWithGap;
    private StoredState stored = new StoredState(0, 0, List.of());
    private PartitionData write;
    private InFlightRecords ours;
    private KafkasSharePartition kafka;

    Run(long seed, Map<String, Integer> counts, UnaryOperator<ShareGroupSettings> flaw) {
      this.seed = seed;
      this.random = new SplittableRandom(seed);
      this.counts = counts;
      this.settings =
          settings(
              random.nextInt(2, 8),
              random.nextInt(10, 80),
              percent(85),
              percent(50) ? "dlq.letters" : "");
      this.ourSettings = flaw.apply(settings);
      this.hasAborts = percent(30);
      this.hasCompaction = percent(30);
      this.releasePercent = random.nextInt(80);
    }

    void run() throws Exception {
      load(stored);
      try {
        for (int step = 0; step < STEPS; step++) {
          step();
          same("the next offset", ours.nextOffset(), kafka.nextOffset());
        }
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "%s%n%s%n%s%nRepeat it with -Dshare.seed=%d"
                .formatted(settings, String.join("\n", trace), e.getMessage(), seed),
            e);
      } finally {
        kafka.close();
      }
    }

    private void step() throws Exception {
      int choice = random.nextInt(100);
      if (choice < 40) {
        fetch();
      } else if (choice < 72) {
        acknowledge(false);
      } else if (choice < 78) {
        acknowledge(true);
      } else if (choice < 82) {
        String member = member();
        trace.add("release " + member);
        ours.release(member, nowMs);
        kafka.release(member);
      } else if (choice < 91) {
        nowMs += random.nextInt(700);
        trace.add("time " + nowMs);
        ours.expire(nowMs);
        kafka.advanceTo(nowMs);
        endWrites(true);
      } else if (choice < 94) {
        endWrites(false);
      } else if (choice < 96) {
        compact();
      } else if (choice < 98) {
        deleteRecords();
      } else {
        endWrites(true);
        StoredState from = percent(50) ? stored : kafka.stored;
        if (!hasCompaction || !from.hasGap()) {
          load(from);
        }
      }
      write = write != null ? write : ours.takeWrite(nowMs);
      if (percent(60)) {
        endWrites(true);
      }
    }

    /** Each side must also understand what the other has stored. */
    private void load(StoredState from) throws Exception {
      trace.add("load " + from);
      if (kafka != null) {
        kafka.close();
      }
      stored = from;
      letters.clear();
      ours =
          new InFlightRecords(
              from.start(), from.read(), ourSettings, new ShareProbe.Counters(), nowMs);
      kafka = new KafkasSharePartition(from, settings, nowMs);
      wasLoadedWithGap = from.hasGap();
      if (wasLoadedWithGap) {
        count("reload with a gap");
      }
      endWrites(true);
      moveLogStart();
    }

    private void fetch() {
      long offset = ours.nextOffset();
      if (offset < 0) {
        count("full window");
        return;
      }
      while (log.isEmpty() || logEnd <= offset || percent(50)) {
        int size = percent(30) ? 1 : random.nextInt(1, percent(20) ? 40 : 8);
        log.add(new Batch(logEnd, logEnd + size - 1, 0, 0, hasAborts && percent(20)));
        logEnd += size;
      }
      List<Batch> batches =
          log.stream()
              .filter(batch -> batch.last() >= offset)
              .limit(random.nextInt(1, 9))
              .map(this::clipped)
              .toList();
      if (batches.get(0).first() > offset || batches.stream().anyMatch(Batch::isAborted)) {
        endWrites(true); // Kafka's start offset must be free to move.
        if (offset != ours.nextOffset()) {
          return;
        }
        count(batches.get(0).first() > offset ? "compacted" : "aborted");
      }
      if (ours.blockedMs(nowMs) >= 0 && batches.get(0).first() >= ours.end()) {
        return; // Kafka throws if compaction has removed the end of a full window.
      }
      Demand demand =
          new Demand(member(), random.nextInt(1, 30), random.nextInt(1, 20), percent(40));
      trace.add(
          demand
              + " at "
              + offset
              + " of "
              + batches.stream()
                  .map(each -> each.first() + "-" + each.last() + (each.isAborted() ? "x" : ""))
                  .toList());
      List<AcquiredRecords> acquired = ours.acquire(demand, offset, batches, nowMs);
      same("the acquired records", text(acquired), text(kafka.acquire(demand, offset, batches)));
      trace.add("  gives " + text(acquired));
      count(demand.isRecordLimit() ? "record limit" : "whole batches");
      if (acquired.stream()
          .anyMatch(each -> each.deliveryCount() == settings.deliveryCountLimit())) {
        count("last delivery");
      }
      if (batches.get(0).first() > offset || batches.stream().anyMatch(Batch::isAborted)) {
        endWrites(true);
      }
    }

    /** Kafka throws if its start offset lies inside an aborted batch. */
    private Batch clipped(Batch batch) {
      return batch.isAborted() && batch.first() < ours.start()
          ? new Batch(ours.start(), batch.last(), 0, 0, true)
          : batch;
    }

    private static List<String> text(List<AcquiredRecords> acquired) {
      return acquired.stream()
          .map(each -> each.firstOffset() + "-" + each.lastOffset() + "#" + each.deliveryCount())
          .toList();
    }

    private void acknowledge(boolean isCareless) {
      String member = member();
      List<Acknowledgement> all = new ArrayList<>();
      for (ShareWindow.Range range : ours.unfinished(nowMs)) {
        boolean isOwn = member.equals(range.memberId());
        if (isOwn ? percent(70) : isCareless && range.deliveryCount() > 0 && percent(30)) {
          long first = range.firstOffset();
          long last = range.lastOffset();
          first = percent(70) ? first : random.nextLong(first, last + 1);
          last = percent(70) ? last : random.nextLong(first, last + 1);
          List<Byte> types = new ArrayList<>(List.of(type()));
          if (percent(40)) {
            for (long offset = first; offset < last; offset++) {
              types.add(percent(50) ? types.get(types.size() - 1) : type());
            }
          }
          all.add(new Acknowledgement(first, last, types));
        }
      }
      if (isCareless && percent(30)) {
        all.add(new Acknowledgement(ours.end(), ours.end() + 3, List.of(type())));
      }
      if (isCareless && percent(30) && ours.start() > 0) {
        all.add(0, new Acknowledgement(0, ours.start() - 1, List.of(type())));
      }
      trace.add(member + " " + all.toString().replace("Acknowledgement", ""));
      Errors error = Errors.NONE;
      try {
        ours.acknowledge(member, all, nowMs);
      } catch (ApiException rejected) {
        error = Errors.forException(rejected);
      }
      same("the error", error, kafka.acknowledge(member, all));
      count(error.name());
    }

    private byte type() {
      return percent(releasePercent)
          ? Acknowledgement.RELEASE
          : percent(60) ? Acknowledgement.ACCEPT : (byte) random.nextInt(5);
    }

    private void compact() {
      for (int left = hasCompaction ? 3 : 0; left > 0 && log.size() > 1; left--) {
        trace.add("compact " + log.remove(Math.max(0, log.size() - 2 - random.nextInt(12))));
      }
    }

    private void deleteRecords() throws Exception {
      endWrites(true);
      long limit =
          ours.unfinished(nowMs).stream()
              .filter(range -> range.memberId() != null)
              .mapToLong(ShareWindow.Range::firstOffset)
              .findFirst()
              .orElse(logEnd);
      if (limit > ours.start() && !(hasCompaction && stored.hasGap())) {
        logStart = random.nextLong(ours.start(), limit) + 1;
        log.removeIf(batch -> batch.last() < logStart);
        count("log start");
        moveLogStart();
      }
    }

    private void moveLogStart() throws Exception {
      if (logStart > ours.start()) {
        trace.add("log start " + logStart);
        ours.logStartsAt(logStart, nowMs);
        kafka.logStartsAt(logStart);
        if (ours.rangeCount() > 0 && ours.start() == logStart && !wasLoadedWithGap) {
          endWrites(true);
          return;
        }
        // Kafka cannot move a start offset that lies outside of its batches, so both load again.
        if (ours.end() == logStart && !wasLoadedWithGap) {
          same("the next offset", ours.nextOffset(), kafka.nextOffset());
        }
        write = ours.takeWrite(nowMs);
        StoredState moved = merged();
        write = null;
        load(moved);
      }
    }

    private void endWrites(boolean succeed) {
      trace.add(succeed ? "stored" : "writes fail");
      kafka.endWrites(succeed);
      kafka.moveStart();
      if (!succeed && write != null) {
        count("failed write");
      }
      do {
        if (write != null) {
          ours.written(succeed, nowMs);
          stored = succeed ? merged() : stored;
        }
        List<InFlightRecords.Letters> due = ours.dueLetters(1000);
        for (InFlightRecords.Letters each : due) {
          count("dead letter");
          for (long offset = each.first(); offset <= each.last(); offset++) {
            letters.put(offset, each.deliveryCount() + " " + each.isRejected());
          }
        }
        ours.deadLettersWritten(due, Long.MAX_VALUE, nowMs);
        write = ours.takeWrite(nowMs);
      } while (write != null);
      compareStates();
    }

    private StoredState merged() {
      return stored.with(
          write.startOffset(),
          write.deliveryCompleteCount(),
          write.stateBatches().stream().map(PersisterStateBatch::from).toList());
    }

    private void compareStates() {
      Map<Long, String> unfinished = new TreeMap<>();
      for (ShareWindow.Range range : ours.unfinished(nowMs)) {
        String member = Objects.requireNonNullElse(range.memberId(), "");
        for (long offset = range.firstOffset(); offset <= range.lastOffset(); offset++) {
          if (range.deliveryCount() > 0) {
            unfinished.put(offset, range.state() + " " + range.deliveryCount() + " " + member);
          }
        }
      }
      same("the records", unfinished, kafka.unfinished());
      same("the start offset", ours.start(), kafka.start());
      same("the dead letters", letters, kafka.letters);
      long from = Math.max(logStart, Math.min(stored.start(), kafka.stored.start()));
      for (Batch batch : log) {
        long last = batch.isAborted() ? -1 : Math.min(batch.last(), ours.end());
        for (long offset = Math.max(from, batch.first()); offset <= last; offset++) {
          if (!stored.at(offset).equals(kafka.stored.at(offset))) {
            same("the stored state of " + offset, stored.at(offset), kafka.stored.at(offset));
          }
        }
      }
    }

    private void same(String subject, Object our, Object kafkas) {
      if (!our.equals(kafkas)) {
        throw new AssertionError(
            "For %s Tidelog has %s%nKafka has %s".formatted(subject, our, kafkas));
      }
    }

    private String member() {
      return MEMBERS.get(random.nextInt(MEMBERS.size()));
    }

    private boolean percent(int chance) {
      return random.nextInt(100) < chance;
    }

    private void count(String what) {
      counts.merge(what, 1, Integer::sum);
    }
  }
}
