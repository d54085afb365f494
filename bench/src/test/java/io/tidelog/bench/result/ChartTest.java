package io.tidelog.bench.result;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class ChartTest {
  private static final Figure CPU = Figure.of("broker CPU", "us/request");

  @Test
  void only_ratios_to_kafka_with_an_upper_target_become_bars() {
    List<String> table =
        List.of(
            "- commit: abc",
            Table.head(),
            row(CPU.atMost(0.25)),
            row(CPU),
            row(CPU.atLeast(1)),
            row(CPU.besideFloor().atMost(1.25)));

    assertThat(Chart.bars(table))
        .containsExactly(new Chart.Bar("fetch: broker CPU", 0.2, 0.1, 0.4, 0.25));
  }

  private static String row(Figure figure) {
    return Table.row(
        new Comparison("fetch", figure, List.of(1.0, 2.0, 4.0), List.of(10.0, 10.0, 10.0)));
  }
}
