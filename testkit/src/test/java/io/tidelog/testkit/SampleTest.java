package io.tidelog.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class SampleTest {
  @Test
  void one_case_of_each_group_runs() {
    Sample sample = new Sample(5, 1);
    assertThat(IntStream.range(0, 100).filter(sample::includes).map(number -> number / 5))
        .containsExactlyElementsOf(IntStream.range(0, 20).boxed().toList());
  }

  @Test
  void the_seed_decides_which_cases_run() {
    int[] chosen = new Sample(5, 1).of(100).toArray();
    assertThat(new Sample(5, 1).of(100).toArray()).isEqualTo(chosen);
    assertThat(new Sample(5, 2).of(100).toArray()).isNotEqualTo(chosen);
  }

  @Test
  void a_short_sweep_runs_its_last_case() {
    assertThat(new Sample(1000, 1).of(3)).contains(2);
  }

  @Test
  void a_long_run_has_every_case() {
    assertThat(Sample.ALL.of(7)).containsExactly(0, 1, 2, 3, 4, 5, 6);
  }
}
