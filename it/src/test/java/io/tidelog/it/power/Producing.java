package io.tidelog.it.power;

import io.tidelog.it.cluster.NumberProducer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;

/** A transactional {@link NumberProducer}. Each instance writes higher numbers than the last. */
final class Producing extends Application {
  private static final long NUMBERS_PER_INSTANCE = 1_000_000;
  private static final int PAUSE_MS = 250;
  private static final int NUMBERS_PER_TRANSACTION = 2;

  /** An abort syncs its partitions, so only a producer that rarely aborts loses long tails. */
  private static final List<Integer> ABORT_INTERVALS = List.of(2, 5, 20);

  interface Factory {
    NumberProducer create(NumberProducer.Plan plan) throws IOException;
  }

  final String topic;

  private final Factory factory;
  private final Random random;
  private final Map<Long, NumberProducer> instancesByFirstNumber = new ConcurrentHashMap<>();

  Producing(String name, String topic, long seed, Factory factory) {
    super(name);
    this.topic = topic;
    this.factory = factory;
    random = new Random(seed);
  }

  @Override
  void run() throws Exception {
    long first = instancesByFirstNumber.size() * NUMBERS_PER_INSTANCE;
    int abortInterval = ABORT_INTERVALS.get(random.nextInt(ABORT_INTERVALS.size()));
    try (NumberProducer producer =
        factory.create(
            new NumberProducer.Plan(first, PAUSE_MS, NUMBERS_PER_TRANSACTION, abortInterval))) {
      instancesByFirstNumber.put(first, producer);
      onKill(producer::close);
      producer.run();
    }
  }

  /** The first commit does not count, because its transaction may have begun earlier. */
  @Override
  BooleanSupplier progressFromNow() {
    int goal = committed().size() + 2 * NUMBERS_PER_TRANSACTION;
    return () -> committed().size() >= goal;
  }

  /** The numbers whose commit was acknowledged. */
  List<Long> committed() {
    List<Long> numbers = new ArrayList<>();
    instancesByFirstNumber.forEach((first, producer) ->
        LongStream.range(first, first + producer.acknowledged()).forEach(numbers::add));
    return numbers;
  }
}
