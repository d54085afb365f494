package io.tidelog.bench.profile;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class LockWaitsTest {
  @Test
  void only_waits_of_loops_count_under_the_method_that_asked_for_the_lock() {
    String loop = "java/lang/Thread.run;io/tidelog/net/Loop.run;";
    List<String> stacks =
        List.of(
            loop
                + "io/tidelog/storage/log/PartitionLog.append;jdk/internal/misc/Unsafe.park;Sync_[i] 3",
            loop
                + "Other.call;io/tidelog/storage/log/PartitionLog.append;io/tidelog/storage/log/Lock_[i] 2",
            "java/lang/Thread.run;io/tidelog/storage/log/Flusher.flush;java.lang.Object_[i] 9");

    assertThat(LockWaits.byPlace(stacks)).isEqualTo(Map.of("PartitionLog.append", 5L));
  }
}
