package io.tidelog.config;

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
}
