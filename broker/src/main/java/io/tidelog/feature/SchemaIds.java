package io.tidelog.feature;

import io.tidelog.storage.append.RecordRule;
import io.tidelog.storage.config.LogSettings;

/** The feature that knows which schemas a topic has. Thread-safe. */
public interface SchemaIds {
  /** The rule for one batch of a topic. */
  RecordRule ruleFor(String topic, LogSettings.SchemaValidation parts);

  /** The rule for the batches that clients produce to the registry's own topic. */
  RecordRule ruleForOwnTopic();
}
