package io.tidelog.console.pages;

import io.tidelog.metrics.ApiStats;
import io.tidelog.metrics.Distribution;
import io.tidelog.metrics.Traffic;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/** The broker's rates over the last minutes, so that a graph is not empty at first. Thread-safe. */
final class TrafficHistory {
  static final long INTERVAL_MS = 2_000;
  static final int MAX_SAMPLES = 450;

  private final Deque<Sample> samples = new ArrayDeque<>();
  private Counters last;

  /**
   * Rates per second since the previous sample. The latencies are in milliseconds, and null if
   * nothing was produced.
   */
  record Sample(
      long time,
      double bytesIn,
      double bytesOut,
      double recordsIn,
      double produceRequests,
      double fetchRequests,
      double otherRequests,
      Double produceP50,
      Double produceP99) {}

  private record Counters(
      long timeMs, Traffic traffic, Distribution produce, long fetches, long others) {}

  synchronized void add(long nowMs, Traffic traffic, List<ApiStats> apis) {
    Distribution produce = Distribution.EMPTY;
    long fetches = 0;
    long others = 0;
    for (ApiStats api : apis) {
      if (api.api() == ApiKeys.PRODUCE) {
        produce = api.latency();
      } else if (api.api() == ApiKeys.FETCH) {
        fetches = api.latency().count();
      } else {
        others += api.latency().count();
      }
    }
    Counters now = new Counters(nowMs, traffic, produce, fetches, others);
    if (last != null && nowMs < last.timeMs) {
      samples.clear(); // The clock was set back, and a graph needs ascending times.
    } else if (last != null && nowMs > last.timeMs) {
      samples.addLast(between(last, now));
      if (samples.size() > MAX_SAMPLES) {
        samples.removeFirst();
      }
    }
    last = now;
  }

  private static Sample between(Counters from, Counters to) {
    double seconds = (to.timeMs - from.timeMs) / 1000.0;
    Distribution produce = to.produce.minus(from.produce);
    return new Sample(
        to.timeMs,
        (to.traffic.bytesIn() - from.traffic.bytesIn()) / seconds,
        (to.traffic.bytesOut() - from.traffic.bytesOut()) / seconds,
        (to.traffic.messagesIn() - from.traffic.messagesIn()) / seconds,
        produce.count() / seconds,
        (to.fetches - from.fetches) / seconds,
        (to.others - from.others) / seconds,
        quantileMs(produce, 0.5),
        quantileMs(produce, 0.99));
  }

  static Double quantileMs(Distribution latency, double quantile) {
    return latency.count() == 0 ? null : latency.quantileNanos(quantile) / 1e6;
  }

  synchronized List<Sample> samples() {
    return List.copyOf(samples);
  }
}
