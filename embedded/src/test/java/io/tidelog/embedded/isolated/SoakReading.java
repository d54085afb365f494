package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryType;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * What all nodes together hold on one day.
 *
 * @param counts what must return to its start when the clients have left
 * @param memory what else must level off when the first state has expired
 * @param storage what must level off when segments have rolled, been compacted and left the backup
 */
record SoakReading(
    int day, Map<String, Long> counts, Map<String, Long> memory, Map<String, Long> storage) {
  private static final Set<String> GAUGES =
      Set.of(
          "tidelog_open_transactions",
          "tidelog_failing_background_tasks",
          "tidelog_compaction_uncleanable_partitions",
          "tidelog_corrupt_ranges",
          "kafka_cluster_partition_laststableoffsetlag",
          "kafka_consumergroup_members",
          "kafka_server_replicamanager_partitioncount");

  static SoakReading take(SoakNodes nodes, int day) throws IOException {
    SoakReading reading = new SoakReading(day, new TreeMap<>(), new TreeMap<>(), new TreeMap<>());
    reading.memory.put("live heap bytes", liveHeapBytes());
    for (int id : nodes.ids()) {
      try (BufferedReader metrics = nodes.get(id, "/metrics")) {
        metrics.lines().filter(line -> !line.startsWith("#")).forEach(reading::addSeries);
      }
      reading.addFiles("data", nodes.directory(id).toFile());
    }
    reading.addFiles("backup", nodes.store().toFile());
    reading.counts.put("state_bytes without segments", nodes.poolBytesWithoutSegments());
    reading.counts.values().removeIf(count -> count == 0);
    return reading;
  }

  /** The serial collector leaves some garbage in place, except in every n-th full collection. */
  static long liveHeapBytes() {
    var period =
        ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class)
            .getVMOption("MarkSweepAlwaysCompactCount");
    long leastBytes = Long.MAX_VALUE;
    for (int left = Integer.parseInt(period.getValue()); left > 0; left--) {
      System.gc();
      long bytes =
          ManagementFactory.getMemoryPoolMXBeans().stream()
              .filter(pool -> pool.getType() == MemoryType.HEAP)
              .mapToLong(pool -> pool.getCollectionUsage().getUsed())
              .sum();
      leastBytes = Math.min(leastBytes, bytes);
    }
    return leastBytes;
  }

  /** The live objects by class, as {@code jcmd} prints them: rank, instances, bytes and name. */
  static String classHistogram() throws JMException {
    return ManagementFactory.getPlatformMBeanServer()
        .invoke(
            new ObjectName("com.sun.management:type=DiagnosticCommand"),
            "gcClassHistogram",
            new Object[] {new String[0]},
            new String[] {String[].class.getName()})
        .toString();
  }

  private void addSeries(String line) {
    memory.merge("series", 1L, Long::sum);
    if (line.contains("consumergroup=") || line.contains("topic=\"temporary-")) {
      counts.merge("series of groups and temporary topics", 1L, Long::sum);
      return;
    }
    int labelsAt = line.indexOf('{');
    int valueAt = line.lastIndexOf(' ');
    String name = line.substring(0, labelsAt < 0 ? valueAt : labelsAt);
    long value = (long) Double.parseDouble(line.substring(valueAt).replace("Inf", "Infinity"));
    if (name.equals("tidelog_limit_rejections_total")) {
      assertThat(value).as(line).isZero();
    } else if (name.equals("tidelog_limit_used")) {
      String limit = line.substring(line.indexOf('"') + 1, line.lastIndexOf('"'));
      placeOf(limit).merge(limit, value, Long::sum);
    } else if (name.equals("process_open_fds")) {
      storage.put("descriptors", value);
    } else if (GAUGES.contains(name)) {
      counts.merge(name, value, Long::sum);
    }
  }

  private Map<String, Long> placeOf(String limit) {
    return switch (limit) {
      case "segments" -> storage;
      // Nodes and scrapes have connections too, and the pool includes the segments.
      case "connections",
          "connection_memory_bytes",
          "login_memory_bytes",
          "receive_memory_bytes",
          "state_bytes" ->
          memory;
      default -> counts;
    };
  }

  /** Uses {@link File}, which tolerates that the node deletes files meanwhile. */
  private void addFiles(String place, File file) {
    File[] children = file.listFiles();
    storage.merge(place + " files", 1L, Long::sum);
    if (children == null) {
      storage.merge(place + " bytes", file.length(), Long::sum);
    } else {
      for (File child : children) {
        addFiles(place, child);
      }
    }
  }
}
