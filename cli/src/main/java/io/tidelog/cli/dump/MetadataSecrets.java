package io.tidelog.cli.dump;

import io.tidelog.config.ServerConfigs;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Hides the passwords and SCRAM keys in the row of a metadata record. */
final class MetadataSecrets {
  private static final String HIDDEN = "[hidden]";
  private static final String DECODED = "decodedValue";

  /** The resource type of a broker. No other resource has secret configs. */
  private static final int BROKER = 4;

  private MetadataSecrets() {}

  /** Hides the raw value too, also of a record that was not decoded and so may hold anything. */
  static void hideIn(Map<String, Object> row) {
    if (row.get(DECODED) instanceof Map<?, ?> record) {
      List<String> secrets = secretFields(String.valueOf(row.get("type")), record);
      if (secrets.isEmpty()) {
        return;
      }
      Map<Object, Object> shown = new LinkedHashMap<>(record);
      secrets.forEach(name -> shown.replace(name, HIDDEN));
      row.put(DECODED, shown);
    }
    row.computeIfPresent("value", (name, raw) -> HIDDEN);
  }

  private static List<String> secretFields(String type, Map<?, ?> record) {
    return switch (type) {
      case "UserScramCredentialRecord" -> List.of("salt", "storedKey", "serverKey");
      case "ConfigRecord" -> isSecretConfig(record) ? List.of("value") : List.of();
      default -> List.of();
    };
  }

  private static boolean isSecretConfig(Map<?, ?> config) {
    return config.get("value") != null
        && config.get("resourceType") instanceof Number type
        && type.intValue() == BROKER
        && ServerConfigs.isSensitive(String.valueOf(config.get("name")));
  }
}
