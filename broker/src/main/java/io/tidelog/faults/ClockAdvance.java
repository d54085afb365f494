package io.tidelog.faults;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.store.CompactionOutlook;
import io.tidelog.storage.view.SegmentInfo;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;

/** Moves a running broker's clock, and waits until all that became due has happened. */
record ClockAdvance(
    MovableClock clock, ClockScheduler scheduler, FaultyDisk disk, BrokerHooks.Components broker) {
  /** A coordinator handles a timeout in three events: the change, its append and its commit. */
  private static final int COORDINATOR_STEPS = 3;

  private static final List<String> ENDING =
      List.of("PrepareAbort", "PrepareCommit", "PrepareEpochFence");

  void by(long durationMs) {
    // Sessions count from when the coordinator loads them, and writes in flight must not time out.
    settleCoordinators();
    clock.advance(durationMs);
    scheduler.runPeriodicTasks();
    Waiting.result("transaction timeouts", broker.transactions().expireNow());
    settleCoordinators();
    // An open transaction held back retention and compaction until now.
    if (!disk.isFull()) {
      compact();
      broker.node().features().find(RemoteProbe.class).ifPresent(this::tier);
      broker.node().features().find(ShareProbe.class).ifPresent(ClockAdvance::awaitDeadLetters);
    }
    scheduler.runPeriodicTasks();
    Waiting.until("retention", scheduler::isIdle);
  }

  private void tier(RemoteProbe remote) {
    for (PartitionLog log : broker.store().partitions()) {
      if (log.settings().isTiered()) {
        rollIfOld(log);
      }
    }
    Waiting.until("the flush of closed segments", scheduler::isIdle);
    Waiting.result("uploads", remote.runNow());
  }

  private static void awaitDeadLetters(ShareProbe shares) {
    Waiting.until(
        "dead letters",
        () ->
            shares.windows(group -> true, 0).stream()
                .allMatch(one -> one.archiving() == 0 || one.deadLetterError() != null));
  }

  private void settleCoordinators() {
    for (int step = 0; step < COORDINATOR_STEPS; step++) {
      Waiting.until("its background tasks", scheduler::isIdle);
      Waiting.until("group timeouts", this::groupsAreLoaded);
      Waiting.until("transaction timeouts", this::noTransactionIsEnding);
    }
  }

  /** The coordinator handles this read after all earlier events. */
  private boolean groupsAreLoaded() {
    return broker.node().cache().find(Topic.GROUP_METADATA_TOPIC_NAME).isEmpty()
        || Waiting.result("listing groups", broker.groups().list(null, new ListGroupsRequestData()))
                .errorCode()
            != Errors.COORDINATOR_LOAD_IN_PROGRESS.code();
  }

  private boolean noTransactionIsEnding() {
    ListTransactionsResponseData ending =
        Waiting.result(
            "listing transactions",
            broker.transactions().list(new ListTransactionsRequestData().setStateFilters(ENDING)));
    return ending.errorCode() != Errors.COORDINATOR_LOAD_IN_PROGRESS.code()
        && (ending.transactionStates().isEmpty() || disk.isFull());
  }

  private void compact() {
    for (PartitionLog log : broker.store().partitions()) {
      if (log.settings().compacts()) {
        rollIfOld(log);
        // A run that began before the advance goes by the old time.
        awaitCompaction(log);
        if (outlook(log).filter(ClockAdvance::canRun).isPresent()) {
          broker.store().compactor().compact(log.topicPartition());
          awaitCompaction(log);
        }
      }
    }
  }

  /** Kafka rolls at the next append. Without this, the last records would stay as they are. */
  private void rollIfOld(PartitionLog log) {
    List<SegmentInfo> segments = log.segmentInfos();
    SegmentInfo active = segments.get(segments.size() - 1);
    try {
      if (active.sizeBytes() > 0
          && clock.millis() - active.firstTimestamp() > log.settings().segmentMs()) {
        log.rollIfNotEmpty();
      }
    } catch (IOException e) {
      failUnlessDeleted(log, e);
    }
  }

  private static boolean canRun(CompactionOutlook outlook) {
    return outlook.plan().verdict().isDue() && outlook.uncleanable().isEmpty();
  }

  private void awaitCompaction(PartitionLog log) {
    Waiting.until(
        "the compaction of " + log.topicPartition(),
        () ->
            outlook(log)
                .filter(now -> now.progress() != CompactionOutlook.Progress.NONE)
                .isEmpty());
  }

  private Optional<CompactionOutlook> outlook(PartitionLog log) {
    try {
      return broker.store().compactor().outlook(log.topicPartition());
    } catch (IOException e) {
      failUnlessDeleted(log, e);
      return Optional.empty();
    }
  }

  private static void failUnlessDeleted(PartitionLog log, IOException failure) {
    if (!log.isClosed()) {
      throw new UncheckedIOException("Cannot roll or compact " + log.topicPartition(), failure);
    }
  }
}
