package io.tidelog.coordinator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.runtime.Platform;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEvent;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class EventQueuesTest {
  private static final String POOL = "tidelog-group-events-";

  private final EventQueues queues =
      new EventQueues(new LedPartitions(), Platform.SYSTEM, "tidelog-group-events-", 2);
  private final CompletableFuture<Void> release = new CompletableFuture<>();

  /**
   * @param thread completes with the name of the thread that has run it
   */
  private record Event(int partition, Runnable work, CompletableFuture<String> thread)
      implements CoordinatorEvent {
    Event(int partition, Runnable work) {
      this(partition, work, new CompletableFuture<>());
    }

    @Override
    public TopicPartition key() {
      return new TopicPartition("__consumer_offsets", partition);
    }

    @Override
    public void run() {
      work.run();
      thread.complete(Thread.currentThread().getName());
    }

    @Override
    public void complete(Throwable failure) {
      thread.completeExceptionally(failure);
    }

    @Override
    public long createdTimeMs() {
      return 0;
    }
  }

  @AfterEach
  void close() {
    release.complete(null);
    queues.close();
  }

  private Event add(int partition, Runnable work) {
    Event event = new Event(partition, work);
    queues.enqueueLast(event);
    return event;
  }

  /** Returns when a thread of the pool is in an event of the partition. */
  private Event block(int partition) {
    CompletableFuture<Void> running = new CompletableFuture<>();
    Event event =
        add(
            partition,
            () -> {
              running.complete(null);
              release.join();
            });
    running.join();
    return event;
  }

  @Test
  void the_caller_runs_its_event_and_those_that_the_event_adds() {
    List<Event> added = new ArrayList<>();
    Event event =
        queues.runOnCaller(0, () -> true, () -> add(0, () -> added.add(add(0, () -> {}))));
    assertThat(event.thread).isCompletedWithValue(Thread.currentThread().getName());
    assertThat(added.get(0).thread).isCompletedWithValue(Thread.currentThread().getName());
  }

  @Test
  void the_thread_that_commits_applies_the_high_watermark_but_runs_no_further_write() {
    List<Event> caused = new ArrayList<>();
    Event commit = new Event(0, () -> caused.add(add(0, () -> {})));
    queues.commitOnCaller(0, () -> true, () -> queues.enqueueFirst(commit));
    assertThat(commit.thread).isCompletedWithValue(Thread.currentThread().getName());
    assertThat(caused.get(0).thread.join()).startsWith(POOL);
  }

  @Test
  void a_commit_that_may_wait_for_the_disk_goes_to_the_pool() {
    Event commit = new Event(0, () -> {});
    queues.commitOnCaller(0, () -> false, () -> queues.enqueueFirst(commit));
    assertThat(commit.thread.join()).startsWith(POOL);
  }

  @Test
  void slow_work_goes_to_the_pool() {
    Event event = queues.runOnCaller(0, () -> false, () -> add(0, () -> {}));
    assertThat(event.thread.join()).startsWith(POOL);
  }

  @Test
  void the_caller_neither_runs_nor_overtakes_an_event_of_another_thread() {
    List<String> order = new CopyOnWriteArrayList<>();
    List<Event> both =
        queues.runOnCaller(
            0,
            () -> true,
            () ->
                List.of(
                    CompletableFuture.supplyAsync(() -> add(0, () -> order.add("other"))).join(),
                    add(0, () -> order.add("own"))));
    assertThat(both).allSatisfy(event -> assertThat(event.thread.join()).startsWith(POOL));
    assertThat(order).containsExactly("other", "own");
  }

  @Test
  void a_busy_partition_holds_up_neither_the_caller_nor_other_partitions() {
    block(0);
    Event waiting = queues.runOnCaller(0, () -> true, () -> add(0, () -> {}));
    add(1, () -> {}).thread.join();
    assertThat(waiting.thread).isNotDone();
    release.complete(null);
    assertThat(waiting.thread.join()).startsWith(POOL);
  }

  @Test
  void an_urgent_event_goes_first_and_a_failed_one_stops_nothing() {
    List<String> order = new CopyOnWriteArrayList<>();
    block(0);
    Event failing = add(0, () -> Integer.parseInt("not a number"));
    Event last = add(0, () -> order.add("last"));
    queues.enqueueFirst(new Event(0, () -> order.add("first")));
    release.complete(null);
    last.thread.join();
    assertThat(order).containsExactly("first", "last");
    assertThatThrownBy(failing.thread::join).hasCauseInstanceOf(NumberFormatException.class);
  }

  @Test
  void events_of_concurrent_callers_run_one_at_a_time_and_in_each_callers_order() throws Exception {
    int perCaller = 5000;
    List<List<Integer>> seen = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
    int[] unguarded = {0};
    List<Thread> callers = new ArrayList<>();
    for (List<Integer> ofCaller : seen) {
      callers.add(
          new Thread(() -> {
            for (int i = 0; i < perCaller; i++) {
              int number = i;
              Runnable work =
                  () -> {
                    unguarded[0]++;
                    ofCaller.add(number);
                  };
              Event event = queues.runOnCaller(0, () -> number % 7 > 0, () -> add(0, work));
              if (number % 3 == 0) {
                event.thread.join();
              }
            }
          }));
    }
    callers.forEach(Thread::start);
    for (Thread caller : callers) {
      caller.join();
    }
    add(0, () -> {}).thread.join();
    assertThat(seen).containsOnly(IntStream.range(0, perCaller).boxed().toList());
    assertThat(unguarded[0]).isEqualTo(seen.size() * perCaller);
  }

  /** Has the name of the class of Kafka's runtime, which logs an error if it is failed. */
  private record CoordinatorInternalEvent(Event event) implements CoordinatorEvent {
    @Override
    public TopicPartition key() {
      return event.key();
    }

    @Override
    public void run() {
      event.run();
    }

    @Override
    public void complete(Throwable failure) {
      event.complete(failure);
    }

    @Override
    public long createdTimeMs() {
      return 0;
    }
  }

  @Test
  void shutdown_waits_for_the_running_event_fails_requests_and_drops_internal_events() {
    Event running = block(0);
    Event waiting = add(0, () -> {});
    Event internal = new Event(0, () -> {});
    queues.enqueueLast(new CoordinatorInternalEvent(internal));
    CompletableFuture<Void> closed = CompletableFuture.runAsync(queues::close);
    assertThatThrownBy(
            () -> {
              while (true) {
                add(1, () -> {}).thread.exceptionally(Throwable::toString).join();
              }
            })
        .isInstanceOf(RejectedExecutionException.class);
    assertThat(closed).isNotDone();
    release.complete(null);
    closed.join();
    assertThat(running.thread).isCompleted();
    assertThatThrownBy(waiting.thread::join).hasCauseInstanceOf(NotCoordinatorException.class);
    assertThat(internal.thread).isNotDone();
    assertThat(CoordinatorRuntime.class.getDeclaredClasses())
        .extracting(Class::getSimpleName)
        .contains(CoordinatorInternalEvent.class.getSimpleName());
  }
}
