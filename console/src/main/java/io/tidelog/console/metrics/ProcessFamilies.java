package io.tidelog.console.metrics;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.management.UnixOperatingSystemMXBean;
import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.lang.management.MemoryUsage;
import java.lang.management.OperatingSystemMXBean;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.OptionalDouble;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The basic metrics of the JVM and the process, under the names of Prometheus's Java client. */
final class ProcessFamilies {
  private static final Path STATUS = Path.of("/proc/self/status");
  private static final Pattern RESIDENT = Pattern.compile("VmRSS:\\s+(\\d+) kB");
  private static final int STATUS_BYTES = 8 << 10;

  private final Disk disk;
  private final MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
  private final OperatingSystemMXBean system = ManagementFactory.getOperatingSystemMXBean();
  private final List<Row<BufferPoolMXBean>> bufferPools =
      Exposition.rows(
          ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class),
          pool -> Labels.of("pool", pool.getName()));
  private final List<Row<GarbageCollectorMXBean>> collectors =
      Exposition.rows(
          ManagementFactory.getGarbageCollectorMXBeans(),
          collector -> Labels.of("gc", collector.getName()));

  ProcessFamilies(Disk disk) {
    this.disk = disk;
  }

  void write(Exposition out) throws IOException {
    writeJvm(out);
    out.gauge(
        "process_start_time_seconds",
        "When the process started, since the Unix epoch.",
        ManagementFactory.getRuntimeMXBean().getStartTime() / Exposition.MS_PER_SECOND);
    if (system instanceof UnixOperatingSystemMXBean unix) {
      out.counter(
          "process_cpu_seconds_total",
          "User and system CPU time.",
          Math.max(0, unix.getProcessCpuTime()) / Exposition.NANOS_PER_SECOND);
      out.gauge(
          "process_max_fds",
          "The limit of open file descriptors.",
          (double) unix.getMaxFileDescriptorCount());
      out.gauge("process_open_fds", "Open file descriptors.", openDescriptors(unix));
    }
    OptionalDouble resident = residentBytes();
    if (resident.isPresent()) {
      out.gauge("process_resident_memory_bytes", "Resident memory.", resident.getAsDouble());
    }
  }

  private void writeJvm(Exposition out) throws IOException {
    List<Row<MemoryUsage>> areas =
        List.of(
            new Row<>(Labels.of("area", "heap"), memory.getHeapMemoryUsage()),
            new Row<>(Labels.of("area", "nonheap"), memory.getNonHeapMemoryUsage()));
    out.gauge("jvm_memory_used_bytes", "Memory in use.", areas, MemoryUsage::getUsed);
    out.gauge(
        "jvm_memory_committed_bytes",
        "Memory that the JVM has committed.",
        areas,
        MemoryUsage::getCommitted);
    out.gauge(
        "jvm_memory_max_bytes",
        "The limit of a memory area; -1 if it has none.",
        areas,
        MemoryUsage::getMax);
    out.gauge(
        "jvm_buffer_pool_used_bytes",
        "Bytes of direct and mapped buffers.",
        bufferPools,
        BufferPoolMXBean::getMemoryUsed);
    out.gauge(
        "jvm_threads_current",
        "Live threads.",
        ManagementFactory.getThreadMXBean().getThreadCount());
    out.summary(
        "jvm_gc_collection_seconds",
        "Time spent in garbage collection.",
        collectors,
        GarbageCollectorMXBean::getCollectionCount,
        collector -> collector.getCollectionTime() / Exposition.MS_PER_SECOND);
  }

  /** Counting needs a descriptor itself, and the JDK throws an Error if none is left. */
  private static double openDescriptors(UnixOperatingSystemMXBean unix) {
    try {
      return (double) unix.getOpenFileDescriptorCount();
    } catch (InternalError noneLeft) {
      return (double) unix.getMaxFileDescriptorCount();
    }
  }

  /** Empty on systems other than Linux. */
  private OptionalDouble residentBytes() {
    try (DiskFile status = disk.openReadOnly(STATUS)) {
      ByteBuffer text = ByteBuffer.allocate(STATUS_BYTES);
      int length = status.read(text, 0);
      Matcher kibibytes = RESIDENT.matcher(new String(text.array(), 0, length, ISO_8859_1));
      return kibibytes.find()
          ? OptionalDouble.of(Double.parseDouble(kibibytes.group(1)) * 1024)
          : OptionalDouble.empty();
    } catch (IOException unavailable) {
      return OptionalDouble.empty();
    }
  }
}
