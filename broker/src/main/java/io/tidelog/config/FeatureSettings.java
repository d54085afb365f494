package io.tidelog.config;

import java.util.ArrayList;
import java.util.List;

/** Which of the features outside the broker's module a node's settings turn on. */
public final class FeatureSettings {
  public static final String TIERED_STORAGE = "tiered storage";
  public static final String BACKUP = "the backup";
  public static final String REGISTRY = "the schema registry";
  public static final String REGISTRY_ADDRESS = "tidelog.registry.address";

  public static final String SCHEMAS_TOPIC = "_schemas";

  private FeatureSettings() {}

  /** Their names, in the order of their startup. */
  public static List<String> enabledIn(ServerSettings settings) {
    List<String> names = new ArrayList<>();
    if (TierSettings.isEnabled(settings)) {
      names.add(TIERED_STORAGE);
    }
    if (!settings.explicit().getOrDefault(BackupSettings.LOCATION, "").isBlank()) {
      names.add(BACKUP);
    }
    if (!settings.explicit().getOrDefault(REGISTRY_ADDRESS, "").isBlank()) {
      names.add(REGISTRY);
    }
    return names;
  }
}
