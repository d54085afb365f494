package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.Node.FIRST;
import static io.tidelog.storage.journal.Node.SECOND;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogListener;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.RepeatedTest;

/**
 * Real threads append to many logs, while others truncate, compact, move and delete. Every append
 * is acknowledged without help: the periods are so long that no later flush hides a lost wake-up.
 */
class JournalThreadsTest {
  private static final int ROUNDS = 150;
  private static final long HOUR_MS = 3_600_000;
  private static final long TIMEOUT_SECONDS = 60;

  private final SimDisk disk = new SimDisk(1);
  private final List<String> failures = new CopyOnWriteArrayList<>();
  private final List<Future<?>> writers = new ArrayList<>();
  private final List<Future<?>> others = new ArrayList<>();
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofPlatform().daemon().factory());
  private volatile boolean isOver;
  private LogStore store;

  private interface Work {
    void run(int round) throws Exception;
  }

  @RepeatedTest(3)
  void no_append_waits_forever_and_a_power_cut_takes_none() throws Exception {
    open();
    for (int i = 0; i < 3; i++) {
      List<PartitionLog> logs = new ArrayList<>();
      for (int partition = 0; partition < 4; partition++) {
        logs.add(create(new TopicPartition("plain" + i, partition)));
      }
      write(round -> appendAndWait(logs, round));
    }
    PartitionLog truncated = create(new TopicPartition("truncated", 0));
    write(round -> {
      appendAndWait(List.of(truncated), round);
      if (round % 3 == 2) {
        append(truncated, round); // It may be in a round now.
        truncated.truncateTo(truncated.view().end() - 2);
      }
    });
    TopicPartition recreated = create(new TopicPartition("recreated", 0)).topicPartition();
    write(round -> {
      PartitionLog log = store.find(recreated).orElseThrow();
      appendAndWait(List.of(log), round);
      if (round % 5 == 3) {
        append(log, round);
        store.delete(recreated);
        create(recreated);
      }
    });
    PartitionLog table = create(Script.TABLE);
    PartitionLog moved = create(new TopicPartition("moved", 0));
    PartitionLog leaving = create(new TopicPartition("large", 0));
    for (PartitionLog log : List.of(table, moved, leaving)) {
      write(round -> appendAndWait(List.of(log), round));
    }
    meanwhile(_ -> store.compactor().compactAndWait(table));
    meanwhile(_ -> leaving.handle().betweenFlushes(leaving.handle()::leaveJournal));
    meanwhile(round -> {
      CompletableFuture<Void> done = new CompletableFuture<>();
      store.move(
          moved.topicPartition(), round % 2 == 0 ? SECOND : FIRST, () -> done.complete(null));
      done.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    });

    finish();

    assertThat(failures).isEmpty();
    assertThat(store.journals().counts().get(FIRST).laps()).isPositive();
    Ledger ledger = new Ledger(Node.Role.SINGLE_NODE);
    for (PartitionLog log : store.partitions()) {
      Ledger.Account account = ledger.of(log.topicPartition());
      account.records.putAll(Ledger.read(log));
      account.acknowledge(log.view().highWatermark());
    }
    ledger.check(disk.worstCrashImage());
    store.close();
  }

  private void open() throws IOException {
    disk.keepNoStacks();
    Node.format(disk);
    store =
        LogStore.open(
            Node.DIRECTORIES,
            StoreSettings.of(Node::settingsOf, HOUR_MS, HOUR_MS, HOUR_MS, 1)
                .withCleaner(
                    new CleanerSettings(
                        CleanerSettings.Schedule.ON_REQUEST, 1, 16384, 0.9, 8192, 1e9, HOUR_MS)),
            new Surroundings(
                disk,
                new SimClock(),
                new SplittableRandom(7),
                ThreadScheduler.start(3, (what, why) -> failures.add(what + ": " + why)),
                (kind, sentence) -> {
                  if (kind == StoreEvents.Kind.FAILED) {
                    failures.add(sentence);
                  }
                }));
    store.journals().use(Node.SMALL_FILE_BYTES, HOUR_MS);
  }

  private synchronized PartitionLog create(TopicPartition partition) throws IOException {
    store.place(partition, FIRST);
    return store.create(partition, Node.TOPIC_ID, Node.settingsOf(partition));
  }

  private void write(Work work) {
    writers.add(
        threads.submit(() -> {
          for (int round = 0; round < ROUNDS; round++) {
            work.run(round);
          }
          return null;
        }));
  }

  @SuppressWarnings("ThreadPriorityCheck") // a tight loop would keep the flush lock from the others
  private void meanwhile(Work work) {
    others.add(
        threads.submit(() -> {
          for (int round = 0; !isOver; round++) {
            work.run(round);
            Thread.yield();
          }
          return null;
        }));
  }

  private void finish() throws Exception {
    try {
      for (Future<?> writer : writers) {
        writer.get();
      }
    } finally {
      isOver = true;
      threads.shutdown();
    }
    for (Future<?> other : others) {
      other.get();
    }
  }

  private static void append(PartitionLog log, int round) throws IOException {
    Lab.append(log, SimClock.START_MS, "k" + round % 3 + ":" + round + "x".repeat(100));
  }

  /** Waits as a produce request does: only a call of its listener makes it look again. */
  private static void appendAndWait(List<PartitionLog> logs, int round) throws Exception {
    CountDownLatch[] acknowledged = new CountDownLatch[logs.size()];
    LogListener[] listeners = new LogListener[logs.size()];
    for (int i = 0; i < logs.size(); i++) {
      CountDownLatch done = new CountDownLatch(1);
      long offset = logs.get(i).view().end();
      acknowledged[i] = done;
      listeners[i] =
          log -> {
            if (log.view().highWatermark() > offset) {
              done.countDown();
            }
          };
      logs.get(i).addListener(listeners[i]);
      append(logs.get(i), round);
    }
    for (int i = 0; i < logs.size(); i++) {
      boolean isAcknowledged = acknowledged[i].await(TIMEOUT_SECONDS, TimeUnit.SECONDS);
      assertThat(isAcknowledged).as("the last append to %s is acknowledged", logs.get(i)).isTrue();
      logs.get(i).removeListener(listeners[i]);
    }
  }
}
