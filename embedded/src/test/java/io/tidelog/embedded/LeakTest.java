package io.tidelog.embedded;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tidelog.testkit.LiveThreads;
import io.tidelog.testkit.Sample;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

class LeakTest {
  private static final int WARM_UP_CYCLES = 4;

  /** Lazily loaded classes and caches. */
  private static final long HEAP_SLACK_BYTES = 1 << 20;

  @Test
  void starts_and_stops_leak_no_thread_descriptor_or_heap() throws Exception {
    int cycles = Sample.isLongRun() ? 200 : 10;
    for (int i = 0; i < WARM_UP_CYCLES; i++) {
      cycle(i);
    }
    Set<Thread> threads = LiveThreads.all();
    long heapBytes = heapBytes();
    long descriptors = descriptors();

    for (int i = 0; i < cycles; i++) {
      cycle(i);
    }

    // Before a collection, which would close the descriptors of lost channels.
    assertThat(descriptors()).isLessThanOrEqualTo(descriptors);
    Set<Thread> added = LiveThreads.all();
    added.removeAll(threads);
    for (Thread thread : added) {
      thread.join(10_000); // A pool reports its end just before its last thread exits.
    }
    assertThat(added).noneMatch(Thread::isAlive);
    long grownBytes = heapBytes() - heapBytes;
    System.out.println(cycles + " brokers changed the heap by " + grownBytes + " bytes");
    assertThat(grownBytes).isLessThan(HEAP_SLACK_BYTES);
  }

  /** Uses both coordinators and a native codec. Every second broker crashes. */
  private static void cycle(int number) throws Exception {
    try (var broker = EmbeddedTidelog.builder().topic("t").start()) {
      try (var producer =
              Clients.producer(broker, "transactional.id", "id", "compression.type", "zstd");
          Admin admin = Clients.admin(broker)) {
        producer.initTransactions();
        producer.beginTransaction();
        producer.send(new ProducerRecord<>("t", "a"));
        producer.commitTransaction();
        admin.listConsumerGroupOffsets("g").all().get();
      }
      broker.advanceClock(Duration.ofHours(1));
      if (number % 2 == 1) {
        broker.crash();
      }
    }
  }

  private static long descriptors() {
    return ((UnixOperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean())
        .getOpenFileDescriptorCount();
  }

  private static long heapBytes() {
    var memory = ManagementFactory.getMemoryMXBean();
    // The serial collector leaves some dead objects in place, except in every fourth collection.
    long leastBytes = Long.MAX_VALUE;
    for (int i = 0; i < 4; i++) {
      memory.gc();
      leastBytes = Math.min(leastBytes, memory.getHeapMemoryUsage().getUsed());
    }
    return leastBytes;
  }
}
