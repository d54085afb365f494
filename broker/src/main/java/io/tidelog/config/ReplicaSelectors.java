package io.tidelog.config;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.replica.ReplicaSelector;
import org.apache.kafka.common.utils.Utils;

/** Loads {@code replica.selector.class}. */
public final class ReplicaSelectors {
  public static final String SETTING = "replica.selector.class";

  private ReplicaSelectors() {}

  /**
   * The configured class; empty if consumers read from the leader.
   *
   * @throws IllegalArgumentException if it is missing or not a selector
   */
  public static Optional<Class<? extends ReplicaSelector>> find(Map<String, String> settings) {
    String name = settings.getOrDefault(SETTING, "").trim();
    try {
      return name.isEmpty()
          ? Optional.empty()
          : Optional.of(Utils.loadClass(name, ReplicaSelector.class));
    } catch (ClassNotFoundException | ClassCastException e) {
      throw new IllegalArgumentException(
          "Invalid value \"%s\" for %s: expected a ReplicaSelector on the class path, such as org.apache.kafka.common.replica.RackAwareReplicaSelector"
              .formatted(Printable.of(name), SETTING),
          e);
    }
  }
}
