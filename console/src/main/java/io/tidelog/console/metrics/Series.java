package io.tidelog.console.metrics;

import io.tidelog.metrics.Distribution;
import io.tidelog.metrics.ListenerStats;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleFunction;
import java.util.function.ToLongFunction;

/** Turns the samples of one series into the attributes that Kafka gives its kind of metric. */
interface Series {
  /** Takes a sample of a gauge or counter. */
  default void update(double value, long nowNanos) {
    throw new IllegalStateException("This series takes durations.");
  }

  /** Takes a sample of a histogram. */
  default void update(Distribution all, long nowNanos) {
    throw new IllegalStateException("This series takes numbers.");
  }

  /** Takes a sample of a listener. */
  default void update(ListenerStats listener, long nowNanos) {
    throw new IllegalStateException("This series takes no listener.");
  }

  /** The values as of the last sample. Their names and types never change. */
  Map<String, Object> attributes();

  /** Attributes that do not change. */
  record Constant(Map<String, Object> attributes) implements Series {}

  /** One number. */
  final class Gauge implements Series {
    private final String attribute;
    private final DoubleFunction<Number> asKafka;
    private double value;

    Gauge(DoubleFunction<Number> asKafka) {
      this("Value", asKafka);
    }

    Gauge(String attribute, DoubleFunction<Number> asKafka) {
      this.attribute = attribute;
      this.asKafka = asKafka;
    }

    @Override
    public void update(double next, long nowNanos) {
      value = next;
    }

    @Override
    public Map<String, Object> attributes() {
      return Map.of(attribute, asKafka.apply(value));
    }
  }

  /** A counter, with its mean rate and its moving averages. */
  final class Meter implements Series {
    private static final long TICK_NANOS = TimeUnit.SECONDS.toNanos(4);
    private static final int[] MINUTES = {1, 5, 15};
    private static final String[] RATES = {"OneMinuteRate", "FiveMinuteRate", "FifteenMinuteRate"};

    private final String events;
    private final TimeUnit unit;
    private final long sinceNanos;
    private final double[] perNano = new double[MINUTES.length];
    private double count;
    private long sampleNanos;
    private double countAtTick;
    private long tickNanos;

    Meter(String events, long sinceNanos) {
      this(events, TimeUnit.SECONDS, sinceNanos);
    }

    Meter(String events, TimeUnit unit, long sinceNanos) {
      this.events = events;
      this.unit = unit;
      this.sinceNanos = sinceNanos;
      this.sampleNanos = sinceNanos;
      this.tickNanos = sinceNanos;
    }

    @Override
    public void update(double total, long nowNanos) {
      if (total < count) {
        countAtTick = 0; // A topic was created again.
      }
      count = total;
      sampleNanos = nowNanos;
      long elapsedNanos = nowNanos - tickNanos;
      if (elapsedNanos < TICK_NANOS) {
        return;
      }
      double rate = (count - countAtTick) / (double) elapsedNanos;
      for (int i = 0; i < MINUTES.length; i++) {
        double kept = Math.exp(-elapsedNanos / (double) TimeUnit.MINUTES.toNanos(MINUTES[i]));
        perNano[i] = tickNanos == sinceNanos ? rate : rate + kept * (perNano[i] - rate);
      }
      countAtTick = count;
      tickNanos = nowNanos;
    }

    @Override
    public Map<String, Object> attributes() {
      double unitNanos = (double) unit.toNanos(1);
      double mean = count / (double) Math.max(1, sampleNanos - sinceNanos);
      Map<String, Object> all = new LinkedHashMap<>();
      all.put("Count", (long) count);
      all.put("EventType", events);
      all.put("RateUnit", unit);
      all.put("MeanRate", mean * unitNanos);
      for (int i = 0; i < RATES.length; i++) {
        all.put(RATES[i], (tickNanos == sinceNanos ? mean : perNano[i]) * unitNanos);
      }
      return all;
    }
  }

  /** The open connections of a listener, and a total and a rate for each of its counters. */
  final class Listener implements Series {
    private static final Map<String, ToLongFunction<ListenerStats>> COUNTERS =
        Map.of(
            "connection-creation", ListenerStats::connectionsOpened,
            "connection-close", stats -> stats.connectionsOpened() - stats.connections(),
            "incoming-byte", ListenerStats::bytesReceived,
            "outgoing-byte", ListenerStats::bytesSent,
            "successful-authentication", ListenerStats::logins,
            "failed-authentication", ListenerStats::failedLogins);

    private final Map<String, Meter> meters = new TreeMap<>();
    private double connections;

    Listener(long sinceNanos) {
      COUNTERS.keySet().forEach(name -> meters.put(name, new Meter(name, sinceNanos)));
    }

    @Override
    public void update(ListenerStats listener, long nowNanos) {
      connections = (double) listener.connections();
      COUNTERS.forEach(
          (name, total) -> meters.get(name).update((double) total.applyAsLong(listener), nowNanos));
    }

    @Override
    public Map<String, Object> attributes() {
      Map<String, Object> all = new LinkedHashMap<>();
      all.put("connection-count", connections);
      meters.forEach((name, meter) -> {
        all.put(name + "-total", meter.count);
        all.put(name + "-rate", meter.attributes().get("OneMinuteRate"));
      });
      return all;
    }
  }

  /** A share of the time. Kafka meters it as nanoseconds in each nanosecond. */
  final class Share implements Series {
    private final Meter meter;

    Share(long sinceNanos) {
      meter = new Meter("percent", TimeUnit.NANOSECONDS, sinceNanos);
    }

    @Override
    public void update(double share, long nowNanos) {
      meter.update(meter.count + share * (double) (nowNanos - meter.sampleNanos), nowNanos);
    }

    @Override
    public Map<String, Object> attributes() {
      return meter.attributes();
    }
  }

  /** Milliseconds. As in Kafka, the percentiles are those of the last minutes that had any. */
  final class Durations implements Series {
    private static final long HALF_WINDOW_NANOS = TimeUnit.SECONDS.toNanos(150);
    private static final double NANOS_PER_MS = 1e6;
    private static final int[] PERCENTILES = {50, 75, 95, 98, 99};

    private Distribution all = Distribution.EMPTY;
    private Distribution windowStart = Distribution.EMPTY;
    private Distribution nextStart = Distribution.EMPTY;
    private long nextStartNanos;

    Durations(long sinceNanos) {
      nextStartNanos = sinceNanos;
    }

    @Override
    public void update(Distribution next, long nowNanos) {
      all = next;
      if (nowNanos - nextStartNanos >= HALF_WINDOW_NANOS && all.count() > nextStart.count()) {
        windowStart = nextStart;
        nextStart = all;
        nextStartNanos = nowNanos;
      }
    }

    @Override
    public Map<String, Object> attributes() {
      Map<String, Object> values = new LinkedHashMap<>();
      values.put("Count", all.count());
      values.put("Mean", all.sumNanos() / (double) Math.max(1, all.count()) / NANOS_PER_MS);
      values.put("Min", millis(all, 0));
      values.put("Max", millis(all, 1));
      Distribution recent = all.minus(windowStart);
      for (int percentile : PERCENTILES) {
        values.put(percentile + "thPercentile", millis(recent, percentile / 100.0));
      }
      values.put("999thPercentile", millis(recent, 0.999));
      return values;
    }

    private static double millis(Distribution durations, double quantile) {
      return durations.count() == 0 ? 0 : durations.quantileNanos(quantile) / NANOS_PER_MS;
    }
  }

  /** Durations with their rate. */
  final class Timer implements Series {
    private final Durations durations;
    private final Meter calls;

    Timer(long sinceNanos) {
      durations = new Durations(sinceNanos);
      calls = new Meter("calls", sinceNanos);
    }

    @Override
    public void update(Distribution all, long nowNanos) {
      durations.update(all, nowNanos);
      calls.update((double) all.count(), nowNanos);
    }

    @Override
    public Map<String, Object> attributes() {
      Map<String, Object> values = durations.attributes();
      values.putAll(calls.attributes());
      values.put("LatencyUnit", TimeUnit.MILLISECONDS);
      return values;
    }
  }
}
