package io.tidelog.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.net.NetEvents;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.junit.jupiter.api.Test;

/** The counters and histograms, without a broker. */
class CountersTest {
  private static final long MS = 1_000_000;

  private final AtomicLong nanos = new AtomicLong(-500);

  @Test
  void a_bucket_includes_its_upper_bound() {
    for (int bucket = 0; bucket < Distribution.BUCKETS - 1; bucket++) {
      long bound = (long) Distribution.upperBoundNanos(bucket);
      assertThat(Distribution.bucketOf(bound)).isEqualTo(bucket);
      assertThat(Distribution.bucketOf(bound + 1)).isEqualTo(bucket + 1);
    }
  }

  @Test
  void quantiles_are_interpolated_over_what_was_recorded_since_an_earlier_reading() {
    Histogram histogram = new Histogram();
    histogram.record(60_000 * MS);
    Distribution earlier = histogram.read();
    for (int i = 0; i < 4; i++) {
      histogram.record(7 * MS);
    }
    Distribution since = histogram.read().minus(earlier);
    assertThat(since.count()).isEqualTo(4);
    assertThat(since.sumNanos()).isEqualTo(28e6);
    assertThat(since.quantileNanos(0.5)).isEqualTo(7e6);
    assertThat(since.quantileNanos(1)).isEqualTo(9e6);
    assertThat(earlier.quantileNanos(0.5)).isEqualTo(60e9);
    assertThat(Distribution.EMPTY.quantileNanos(0.5)).isNaN();
  }

  @Test
  void the_sum_of_a_histogram_does_not_overflow() {
    Histogram histogram = new Histogram();
    histogram.record(Long.MAX_VALUE);
    histogram.record(Long.MAX_VALUE);
    assertThat(histogram.read().sumNanos()).isEqualTo(0x1p64);
  }

  @Test
  void a_loop_is_busy_from_its_first_ready_key_until_it_selects_again() {
    LoopMetrics loop =
        new LoopMetrics(
            3, nanos::get, new LoopStalls(nanos::get), RequestObserver.NONE, () -> false);
    loop.selecting(nanos.addAndGet(10));
    nanos.addAndGet(1_000);
    assertThat(loop.read()).isEqualTo(new LoopStats(3, 10, 1_000, 0, 0));
    loop.selected();
    nanos.addAndGet(30);
    loop.selected();
    nanos.addAndGet(40);
    assertThat(loop.read()).isEqualTo(new LoopStats(3, 10, 1_000, 70, 0));
    loop.selecting(nanos.get());
    assertThat(loop.read()).isEqualTo(new LoopStats(3, 80, 1_000, 0, 0));
  }

  @Test
  void a_listener_sums_its_loops() {
    ListenerMetrics listener =
        new ListenerMetrics(
            "A", nanos::get, new LoopStalls(nanos::get), RequestObserver.NONE, () -> false);
    for (int number = 0; number < 2; number++) {
      NetEvents loop = listener.onLoop(number);
      loop.connectionOpened();
      loop.connectionOpened();
      loop.connectionClosed();
      loop.received(7);
      loop.loginFailed(number == 0);
    }
    ListenerStats stats = listener.read();
    assertThat(stats.connections()).isEqualTo(2);
    assertThat(stats.connectionsOpened()).isEqualTo(4);
    assertThat(stats.bytesReceived()).isEqualTo(14);
    assertThat(stats.failedLogins()).isEqualTo(1);
    assertThat(stats.failedReauthentications()).isEqualTo(1);
  }

  @Test
  void every_error_code_of_every_response_is_counted_and_a_denial_once() throws Exception {
    for (ApiKeys api : ApiKeys.values()) {
      if (!api.hasValidVersion()) {
        continue;
      }
      ApiMessage response = api.messageType.newResponse();
      long codes = deny(response);
      ApiCounters counters = new ApiCounters(api);
      counters.responded(response);
      counters.responded(api.messageType.newResponse());
      assertThat(counters.read().errors())
          .as(api.name)
          .containsExactly(entry(Errors.TOPIC_AUTHORIZATION_FAILED, codes));
      assertThat(counters.read().denied()).as(api.name).isEqualTo(1);
    }
  }

  /** The two exceptions are about a part of the response that the request does not depend on. */
  private static boolean isErrorCode(String field) {
    return field.matches(".*[eE]rrorCode") && !field.matches("(topicConfig|acknowledge)ErrorCode");
  }

  /** Gives each array of structs an element, sets every error code, and returns their number. */
  @SuppressWarnings("unchecked")
  private static long deny(Object message) throws ReflectiveOperationException {
    long codes = 0;
    for (Field field : message.getClass().getDeclaredFields()) {
      field.setAccessible(true);
      if (field.getType() == short.class && isErrorCode(field.getName())) {
        field.setShort(message, Errors.TOPIC_AUTHORIZATION_FAILED.code());
        codes++;
      } else if (field.get(message) instanceof Message struct) {
        codes += deny(struct);
      } else if (field.get(message) instanceof Collection<?> array) {
        Type generic =
            field.getGenericType() instanceof ParameterizedType list
                ? list
                : field.getType().getGenericSuperclass();
        Class<?> type = (Class<?>) ((ParameterizedType) generic).getActualTypeArguments()[0];
        if (Message.class.isAssignableFrom(type)) {
          Object element = type.getConstructor().newInstance();
          codes += deny(element);
          ((Collection<Object>) array).add(element);
        }
      }
    }
    return codes;
  }

  @Test
  void the_disk_times_the_fsyncs_of_files_and_directories() throws IOException {
    TimedDisk disk = new TimedDisk(new SimDisk(1), () -> nanos.addAndGet(MS));
    disk.createDirectories(Path.of("/d"));
    try (DiskFile file = disk.create(Path.of("/d/f"))) {
      file.sync();
    }
    disk.syncDirectory(Path.of("/d"));
    assertThat(disk.fsyncs().count()).isEqualTo(2);
    assertThat(disk.fsyncs().sumNanos()).isEqualTo(2e6);
  }

  @Test
  void the_disk_forwards_default_methods_too() throws Exception {
    TimedDisk disk = new TimedDisk(new SimDisk(1), nanos::get);
    try (DiskFile file = disk.create(Path.of("/f"))) {
      for (var each : Map.of(Disk.class, disk, DiskFile.class, file).entrySet()) {
        for (Method method : each.getKey().getMethods()) {
          Class<?> type = each.getValue().getClass();
          assertThat(type.getMethod(method.getName(), method.getParameterTypes()).isDefault())
              .as(method.toString())
              .isFalse();
        }
      }
    }
  }
}
