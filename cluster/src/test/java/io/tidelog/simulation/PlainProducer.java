package io.tidelog.simulation;

import org.apache.kafka.common.protocol.Errors;

/** Writes to one partition without transactions. */
final class PlainProducer extends Producer {
  /** Above the ids that the controller grants. */
  private static final long FIRST_PRODUCER_ID = 1L << 40;

  private final History partition;
  private final int acks;

  /** Whether a batch has no final response yet. */
  boolean isWaiting;

  PlainProducer(Simulation sim, History partition, int acks) {
    super(sim);
    this.partition = partition;
    this.acks = acks;
    if (acks == -1) {
      become(FIRST_PRODUCER_ID + sim.nextValue(), (short) 0);
    }
  }

  void run() {
    if (events.nowMs() < sim.quietUntilMs) {
      events.after(sim.quietUntilMs - events.nowMs(), this::run);
    } else if (isActive) {
      writeOne(() -> events.after(events.random.nextInt(acks == -1 ? 120 : 400), this::run));
    }
  }

  void writeOne(Runnable then) {
    isWaiting = true;
    write(
        partition,
        acks,
        null,
        error -> {
          isWaiting = false;
          if (error == Errors.NONE) {
            then.run();
            return;
          }
          // A leader cannot know the sequence number of a batch that it has lost. And as in Kafka,
          // a
          // cleaner removes the last committed batch of a producer that has an uncommitted one.
          boolean isExplained =
              error == Errors.OUT_OF_ORDER_SEQUENCE_NUMBER
                  && (partition.hadUnavailableRange() || partition.topic.isCompacted());
          events.check(isExplained, "A producer of %s got %s", partition, error);
          become(producerId, (short) (epoch + 1));
          writeOne(then);
        });
  }
}
