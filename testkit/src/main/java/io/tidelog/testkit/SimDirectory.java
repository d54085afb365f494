package io.tidelog.testkit;

import java.util.Map;
import java.util.TreeMap;

/** Two versions of a directory's entries: what programs see, and what is durable. */
final class SimDirectory implements SimNode {
  final Map<String, SimNode> entries = new TreeMap<>();
  final Map<String, SimNode> durable = new TreeMap<>();

  @Override
  public long totalBytes() {
    return entries.values().stream().mapToLong(SimNode::totalBytes).sum();
  }
}
