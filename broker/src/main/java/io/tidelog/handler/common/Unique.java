package io.tidelog.handler.common;

import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * The entries of a request by key. All entries with a duplicate key are left out, because the
 * request is ambiguous about them.
 *
 * @param parts the remaining entries, in request order
 * @param duplicates the keys that occur more than once
 */
public record Unique<K, T>(Map<K, T> parts, Set<K> duplicates) {

  public static <K, T> Unique<K, T> of(Collection<T> all, Function<T, K> key) {
    Map<K, T> parts = new LinkedHashMap<>();
    Set<K> duplicates = new LinkedHashSet<>();
    for (T part : all) {
      K name = key.apply(part);
      if (parts.putIfAbsent(name, part) != null) {
        duplicates.add(name);
      }
    }
    parts.keySet().removeAll(duplicates);
    return new Unique<>(parts, duplicates);
  }
}
