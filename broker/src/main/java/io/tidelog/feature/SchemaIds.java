package io.tidelog.feature;

import io.tidelog.log.LogSettings;
import io.tidelog.log.RecordRule;

/** The feature that knows which schemas a topic has. Thread-safe. */
public interface SchemaIds {
  /** The rule for one batch of a topic. */
  RecordRule ruleFor(String topic, LogSettings.SchemaValidation parts);
}
