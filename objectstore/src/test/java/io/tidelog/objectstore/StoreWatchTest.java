package io.tidelog.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StoreWatchTest {
  private long nowMs;
  private final StoreWatch watch = new StoreWatch(() -> nowMs, 30_000);

  private void fail(StoreWatch.Call call, String object, IOException failure) {
    assertThatThrownBy(() ->
            watch.run(
                call,
                object,
                () -> {
                  throw failure;
                }))
        .isSameAs(failure);
  }

  @ParameterizedTest
  @EnumSource(StoreWatch.Call.class)
  void a_failure_of_one_object_is_reported_while_it_lasts(StoreWatch.Call call) throws IOException {
    fail(call, "archived", new IOException("InvalidObjectState"));
    assertThat(watch.failure()).isEmpty();
    nowMs += 10_000;
    fail(call, "archived", new IOException("InvalidObjectState"));
    watch.run(call, "other", () -> null);
    assertThat(watch.failure().orElseThrow()).endsWith("fail: InvalidObjectState");
    watch.run(call, "archived", () -> null);
    assertThat(watch.failure()).isEmpty();
  }

  @Test
  void a_failure_that_nobody_repeats_and_a_missing_object_are_not() {
    for (int i = 0; i < 2; i++, nowMs += 10_000) {
      fail(StoreWatch.Call.READ, "missing", new MissingObjectException("s3://bucket", "missing"));
    }
    assertThat(watch.failure()).isEmpty();
    for (int i = 0; i < 2; i++, nowMs += 10_000) {
      fail(StoreWatch.Call.READ, "denied", new IOException("AccessDenied"));
    }
    assertThat(watch.failure()).isPresent();
    nowMs += 60_000;
    assertThat(watch.failure()).isEmpty();
  }

  @Test
  void a_call_that_hangs_is_reported_and_a_large_upload_gets_more_time() throws IOException {
    StoreWatch.Work<Optional<String>> slow =
        () -> {
          nowMs += 25_000;
          return watch.failure();
        };
    assertThat(watch.run(StoreWatch.Call.READ, "one", slow))
        .contains("reads have not finished for 25 s");
    assertThat(watch.run(StoreWatch.Call.WRITE, "one", 1 << 20, slow))
        .contains("uploads have not finished for 25 s");
    assertThat(watch.run(StoreWatch.Call.WRITE, "one", 100 << 20, slow)).isEmpty();
  }
}
