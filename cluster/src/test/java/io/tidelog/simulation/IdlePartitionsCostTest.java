package io.tidelog.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.CostBounds;
import io.tidelog.testkit.Sample;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Executes the table of idle partitions in {@code testkit/src/test/resources/costs.md}. */
class IdlePartitionsCostTest {
  private static final ClassLoader LOADER = new ReadCountingLoader();

  /** Any walk already shows with the smaller number. */
  static IntStream partitionCounts() {
    return Sample.isLongRun() ? IntStream.of(100, 1000) : IntStream.of(100);
  }

  @ParameterizedTest
  @MethodSource("partitionCounts")
  void no_operation_visits_more_partitions_than_its_row_allows(int partitions) throws Exception {
    Map<String, List<String>> table = CostBounds.rows("Idle partitions");

    Map<String, Map.Entry<Long, String>> costs = measure(partitions);

    assertThat(costs.keySet()).containsExactlyInAnyOrderElementsOf(table.keySet());
    List<String> exceeded = new ArrayList<>();
    costs.forEach((operation, cost) -> {
      long bound =
          CostBounds.evaluate(table.get(operation).get(0), Map.of("replicas", 3L * partitions));
      String line =
          "%s | %d partitions | visited %d of %d%s"
              .formatted(operation, partitions, cost.getKey(), bound, cost.getValue());
      System.out.println((cost.getKey() > bound ? "EXCEEDS | " : "within | ") + line);
      if (cost.getKey() > bound) {
        exceeded.add(line);
      }
    });
    assertThat(exceeded).isEmpty();
  }

  @SuppressWarnings("unchecked") // The two loaders share only the JDK's types.
  private static Map<String, Map.Entry<Long, String>> measure(int partitions) throws Exception {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(LOADER);
    try {
      Object cluster = LOADER.loadClass(IdleCluster.class.getName()).getConstructor().newInstance();
      return ((IntFunction<Map<String, Map.Entry<Long, String>>>) cluster).apply(partitions);
    } finally {
      thread.setContextClassLoader(before);
    }
  }
}
