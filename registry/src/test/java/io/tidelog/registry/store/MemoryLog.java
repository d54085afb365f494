package io.tidelog.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/** A registry's topic in memory, which a test can compact and make fail. */
final class MemoryLog implements SchemaLog {
  final NavigableMap<Long, Entry> records = new TreeMap<>();
  List<String> groups = List.of();
  IntSupplier faults = () -> 0;
  long end;
  int epoch;

  void add(String key, String value, String writer) {
    records.put(
        end,
        new Entry(
            end++,
            epoch,
            key.getBytes(UTF_8),
            value == null ? null : value.getBytes(UTF_8),
            writer));
  }

  /** Up to an offset, with its tombstones. */
  void compact(long to) {
    Set<String> later = new HashSet<>();
    records
        .headMap(to, false)
        .descendingMap()
        .values()
        .removeIf(one -> !later.add(new String(one.key(), UTF_8)) || one.value() == null);
  }

  @Override
  public String clusterId() {
    return "cluster";
  }

  @Override
  public String name() {
    return "nodes";
  }

  @Override
  public Optional<End> end() {
    return Optional.of(new End("topic", epoch, end));
  }

  @Override
  public long read(long offset, Consumer<Entry> to) {
    records.subMap(offset, offset + 7).values().forEach(to);
    return Math.min(end, offset + 7);
  }

  @Override
  public Optional<JsonNode> elsewhere(Change change) {
    return Optional.empty();
  }

  @Override
  public SchemaLog.Appender beginWrite() {
    return batch -> {
      int fault = faults.getAsInt();
      if (fault != 1) {
        batch.forEach(one ->
            add(
                new String(one.key(), UTF_8),
                one.value() == null ? null : new String(one.value(), UTF_8),
                one.writer()));
      }
      if (fault == 1 || fault == 2) {
        throw new IOException("the leader has changed");
      }
    };
  }

  @Override
  public Optional<String> whyUnsafe() {
    return Optional.empty();
  }

  @Override
  public List<String> groupsOfRegistries() {
    return groups;
  }
}
