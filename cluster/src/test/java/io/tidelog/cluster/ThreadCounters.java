package io.tidelog.cluster;

import com.sun.management.ThreadMXBean;
import io.tidelog.testkit.LiveThreads;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/** What Linux and the JVM have counted for some threads of this process, in total. */
final class ThreadCounters {
  private static final Pattern THREAD = Pattern.compile("(?m)^\".*\" #(\\d+) .* nid=(\\w+)");

  /** The directory in /proc of each thread, by its id in Java. */
  private final Map<Long, Path> tasks = new HashMap<>();

  /** Only a thread dump has the kernel's ids of Java's threads. */
  ThreadCounters(Predicate<String> name) throws JMException {
    Object dump =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "threadPrint",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    for (Matcher thread = THREAD.matcher(dump.toString()); thread.find(); ) {
      tasks.put(
          Long.parseLong(thread.group(1)),
          Path.of("/proc/self/task", Long.decode(thread.group(2)).toString()));
    }
    tasks.keySet().retainAll(LiveThreads.named(name).stream().map(Thread::threadId).toList());
  }

  int threads() {
    return tasks.size();
  }

  /** The system calls that read or write a file, a socket or an eventfd. */
  long readsAndWrites() throws IOException {
    return sum("io", "syscr:") + sum("io", "syscw:");
  }

  /** Each wake-up ends with a sleep, which the kernel counts. */
  long wakeUps() throws IOException {
    return sum("status", "voluntary_ctxt_switches:");
  }

  long allocatedBytes() {
    ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    return tasks.keySet().stream().mapToLong(threads::getThreadAllocatedBytes).sum();
  }

  private long sum(String file, String counter) throws IOException {
    long sum = 0;
    for (Path task : tasks.values()) {
      for (String line : Files.readAllLines(task.resolve(file))) {
        sum +=
            line.startsWith(counter) ? Long.parseLong(line.substring(counter.length()).trim()) : 0;
      }
    }
    return sum;
  }
}
