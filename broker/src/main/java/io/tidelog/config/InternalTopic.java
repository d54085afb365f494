package io.tidelog.config;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A topic that a node creates for its own state.
 *
 * @param onThreeNodes the settings with which it survives the loss of one of three nodes
 * @param whyKept the error for a client that deletes it while its feature is on; null if it may. A
 *     kept topic also keeps its records and its partition count.
 */
public record InternalTopic(
    String name, Map<String, String> onThreeNodes, @Nullable String whyKept) {
  /** A topic with its own settings for the replication factor and the minimum ISR. */
  public static InternalTopic of(String name, String replicasSetting, String minIsrSetting) {
    return new InternalTopic(name, Map.of(replicasSetting, "3", minIsrSetting, "2"), null);
  }
}
