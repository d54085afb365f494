package io.tidelog.simulation;

import org.apache.kafka.common.protocol.Errors;

/** Writes bursts of batches to one partition, without transactions. */
final class PlainProducer extends Producer {
  /** Above the ids that the controller grants. */
  private static final long FIRST_PRODUCER_ID = 1L << 40;

  private static final int MAX_PENDING = 7;

  private final History partition;

  PlainProducer(Simulation sim, History partition, int acks) {
    super(sim, acks, null);
    this.partition = partition;
    if (acks == -1) {
      restart();
    }
  }

  private void restart() {
    become(FIRST_PRODUCER_ID + sim.nextValue(), (short) 0);
  }

  void run() {
    if (!isActive) {
      return;
    }
    boolean isIdempotent = producerId >= 0;
    if (isIdempotent && pending() == 0 && events.fault(3)) {
      become(producerId, (short) (epoch + 1)); // As after an error in another partition.
    } else if (isIdempotent && events.fault(1)) {
      restart();
    }
    int burst = isIdempotent && events.percent(25) ? events.random.nextInt(2, 7) : 1;
    while (burst-- > 0 && pending() < MAX_PENDING && events.nowMs() >= sim.quietUntilMs) {
      write(partition, null, () -> {});
    }
    events.after(events.random.nextInt(isIdempotent ? 300 : 500), this::run);
  }

  void writeOne(Runnable then) {
    write(partition, null, then);
  }

  @Override
  void failed(History target, Errors error) {
    events.check(false, "A producer of %s got %s", target, error);
  }
}
