package io.tidelog.config;

import io.tidelog.storage.config.LogSettings;
import java.util.List;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.jspecify.annotations.NullMarked;

/**
 * A topic that holds the state of an enabled feature.
 *
 * @param feature its name in a sentence
 */
@NullMarked
public record KeptTopic(String name, String feature) {
  public ApiError ofMorePartitions() {
    return new ApiError(
        Errors.POLICY_VIOLATION,
        "%s belongs to %s, so its partition count cannot change.".formatted(name, feature));
  }

  /** A topic that was created with a retention may still change its other configs. */
  void checkChange(LogSettings before, LogSettings after) {
    boolean expires =
        after.deletes()
            && (after.retentionMs() >= 0 || after.retentionBytes() >= 0 || after.isTiered());
    if (expires && !retentionOf(after).equals(retentionOf(before))) {
      throw new InvalidConfigurationException(
          "%s belongs to %s, so its records must not expire. The topic needs cleanup.policy=compact."
              .formatted(name, feature));
    }
  }

  private static List<?> retentionOf(LogSettings log) {
    return List.of(log.deletes(), log.retentionMs(), log.retentionBytes(), log.isTiered());
  }
}
