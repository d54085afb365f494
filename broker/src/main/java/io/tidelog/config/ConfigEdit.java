package io.tidelog.config;

import java.util.Collection;
import java.util.Map;

/** A change to the configs of one resource. */
@FunctionalInterface
public interface ConfigEdit {

  /**
   * Returns the configs that the resource should have, given those that it has.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the change is invalid
   */
  Map<String, String> apply(Map<String, String> current);

  /** The configs that the edit sets or deletes by name, given the result of {@link #apply}. */
  default Collection<String> namedConfigs(Map<String, String> wanted) {
    return wanted.keySet();
  }
}
