package io.tidelog.registry.store;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The versions in which a Protobuf message's index depends on the client. Only a request shows
 * that, so this knows what this process has served. Thread-safe.
 */
@NullMarked
public final class AmbiguousMessages {
  private static final int MAX_VERSIONS = 1000;

  /**
   * A message that a producer with normalize=true may name by another index than its consumers.
   *
   * @param lastVersion that of the subject at the last such request
   */
  public record Found(String subject, int version, String message, int lastVersion) {}

  private final Map<Key, Found> served = new ConcurrentHashMap<>();

  AmbiguousMessages() {}

  /** Returns whether the version is new here. */
  boolean add(Subjects all, Version version, String message) {
    if (served.size() > MAX_VERSIONS) {
      served.clear();
    }
    int last = Math.max(version.number(), all.lastVersionOf(version.subject()));
    Found found = new Found(version.subject(), version.number(), message, last);
    return served.put(Key.of(version), found) == null;
  }

  /** The state is read again after an election. */
  void addAll(AmbiguousMessages earlier) {
    served.putAll(earlier.served);
  }

  /** Those that are not deleted. Both remedies give a subject a new version, which ends one too. */
  public static List<Found> in(Subjects all) {
    return all.ambiguous.served.values().stream()
        .filter(found -> found.lastVersion == all.lastVersionOf(found.subject))
        .filter(found -> {
          Version version = all.versionsOf(found.subject).get(found.version);
          return version != null && !version.isDeleted();
        })
        .sorted(Comparator.comparing(Found::subject).thenComparingInt(Found::version))
        .toList();
  }
}
