package io.tidelog.bench.server;

import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Measures what some processes use from the moment of its creation. */
public final class Meter {
  private final Map<Long, Usage> before = new LinkedHashMap<>();
  private final long begunNs = System.nanoTime();

  public Meter(List<Long> pids) throws IOException {
    for (long pid : pids) {
      before.put(pid, Usage.of(pid));
    }
  }

  public double seconds() {
    return (System.nanoTime() - begunNs) / 1e9;
  }

  /** The sum of all processes so far. */
  public Usage read() throws IOException {
    Usage sum = new Usage(Map.of(), 0, 0);
    for (Map.Entry<Long, Usage> process : before.entrySet()) {
      sum = sum.plus(Usage.of(process.getKey()).since(process.getValue()));
    }
    return sum;
  }
}
