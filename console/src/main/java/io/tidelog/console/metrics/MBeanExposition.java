package io.tidelog.console.metrics;

import io.tidelog.disk.GuardedBy;
import io.tidelog.metrics.Distribution;
import io.tidelog.metrics.ListenerStats;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import javax.management.JMException;
import javax.management.MBeanInfo;
import javax.management.MBeanServer;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps one MBean for each series of the families in {@link MBeanTable}. The invariant: <b>an MBean
 * exists only while the last sample had its series</b>, so none shows a value that nobody measures.
 * Thread-safe.
 */
final class MBeanExposition implements Exposition {
  private static final Logger LOG = LoggerFactory.getLogger(MBeanExposition.class);

  /** An agent reads thousands of attributes in one pass, which share samples. */
  private static final long MAX_AGE_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** Writes all families. */
  interface Source {
    void writeTo(MBeanExposition out) throws IOException;
  }

  private final MBeanServer server;
  private final Source source;
  private final LongSupplier nanoClock;
  private final int maxTopicBeans;

  @GuardedBy("this")
  private final Map<String, Family> families = new HashMap<>();

  @GuardedBy("this")
  private long previousNanos;

  @GuardedBy("this")
  private long sampleNanos;

  @GuardedBy("this")
  private long samples;

  @GuardedBy("this")
  private int topicBeans;

  @GuardedBy("this")
  private boolean hasWarned;

  @GuardedBy("this")
  private boolean isClosed;

  private record Family(MBeanTable.Entry entry, MBeanInfo info, Map<Labels, Bean> beans) {}

  private static final class Bean {
    final ObjectName name;
    final Series series;
    long lastSample;

    Bean(ObjectName name, Series series) {
      this.name = name;
      this.series = series;
    }
  }

  /**
   * @param maxTopicBeans the limit for the MBeans of single topics and partitions
   */
  MBeanExposition(MBeanServer server, Source source, LongSupplier nanoClock, int maxTopicBeans) {
    this.server = server;
    this.source = source;
    this.nanoClock = nanoClock;
    this.maxTopicBeans = maxTopicBeans;
    this.sampleNanos = nanoClock.getAsLong();
  }

  /** Reads all metrics. If that fails, the MBeans of those that it did not reach go away. */
  synchronized void sample() {
    if (isClosed) {
      return;
    }
    previousNanos = sampleNanos;
    sampleNanos = nanoClock.getAsLong();
    samples++;
    try {
      source.writeTo(this);
    } catch (IOException | RuntimeException | Error e) {
      LOG.warn("Reading the metrics for JMX failed", e);
    }
    removeStale();
  }

  private synchronized void removeStale() {
    for (Family family : families.values()) {
      for (var each = family.beans.entrySet().iterator(); each.hasNext(); ) {
        Map.Entry<Labels, Bean> bean = each.next();
        if (bean.getValue().lastSample != samples) {
          topicBeans -= bean.getKey().topic() == null ? 0 : 1;
          unregister(server, bean.getValue().name);
          each.remove();
        }
      }
    }
  }

  private synchronized Map<String, Object> read(Series series) {
    if (nanoClock.getAsLong() - sampleNanos >= MAX_AGE_NANOS) {
      sample();
    }
    return series.attributes();
  }

  @Override
  public <T> void gauge(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value) {
    update(
        name,
        help,
        rows,
        (series, row, nowNanos) -> series.update(value.applyAsDouble(row), nowNanos));
  }

  @Override
  public <T> void counter(String name, String help, List<Row<T>> rows, ToDoubleFunction<T> value) {
    gauge(name, help, rows, value);
  }

  @Override
  public <T> void histogram(
      String name, String help, List<Row<T>> rows, Function<T, Distribution> value) {
    update(name, help, rows, (series, row, nowNanos) -> series.update(value.apply(row), nowNanos));
  }

  void listeners(String name, String help, List<Row<ListenerStats>> rows) {
    update(name, help, rows, (series, row, nowNanos) -> series.update(row, nowNanos));
  }

  private interface Update<T> {
    void apply(Series series, T row, long nowNanos);
  }

  private synchronized <T> void update(
      String name, String help, List<Row<T>> rows, Update<T> update) {
    MBeanTable.Entry entry =
        MBeanTable.ENTRIES.getOrDefault(name, MBeanTable.ONLY_IN_JMX.get(name));
    if (entry == null) {
      return;
    }
    Family family =
        families.computeIfAbsent(
            name,
            any ->
                new Family(
                    entry,
                    ReadOnlyBean.describe(help, entry.series().apply(0).attributes()),
                    new HashMap<>()));
    for (Row<T> row : rows) {
      Bean bean = family.beans.get(row.labels());
      if (bean == null && admits(row.labels())) {
        bean = add(family, row.labels());
      }
      if (bean != null) {
        bean.lastSample = samples;
        update.apply(bean.series, row.value(), sampleNanos);
      }
    }
  }

  private synchronized boolean admits(Labels labels) {
    boolean isFull = labels.topic() != null && topicBeans >= maxTopicBeans;
    if (isFull && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "Some topics and partitions get no MBeans: the heap allows {} of those. The totals include them.",
          maxTopicBeans);
    }
    return !isFull;
  }

  private synchronized Bean add(Family family, Labels labels) {
    Series series = family.entry.series().apply(previousNanos);
    Bean bean = new Bean(family.entry.objectName(labels), series);
    family.beans.put(labels, bean);
    topicBeans += labels.topic() == null ? 0 : 1;
    register(server, bean.name, new ReadOnlyBean(family.info, () -> read(series)));
    return bean;
  }

  static void register(MBeanServer server, ObjectName name, ReadOnlyBean bean) {
    try {
      server.registerMBean(bean, name);
    } catch (JMException e) {
      LOG.warn("The MBean {} cannot be registered: {}", name, e.toString());
    }
  }

  static void unregister(MBeanServer server, ObjectName name) {
    try {
      server.unregisterMBean(name);
    } catch (JMException e) {
      LOG.debug("The MBean {} was removed already", name, e);
    }
  }

  /** Removes all MBeans. */
  synchronized void close() {
    isClosed = true;
    samples++;
    removeStale();
  }
}
