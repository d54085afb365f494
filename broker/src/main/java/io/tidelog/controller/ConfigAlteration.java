package io.tidelog.controller;

import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.ConfigRules;
import io.tidelog.config.CordonedDirectories;
import io.tidelog.metadata.MetadataRecords;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Turns config edits into records. Each resource succeeds or fails individually. */
public final class ConfigAlteration {
  /** As in Kafka. */
  private static final int MAX_VALUE_LENGTH = Short.MAX_VALUE;

  private final ConfigRules rules;
  private final CordonedDirectories cordoned;
  private volatile Consumer<Map<String, String>> brokerCheck;

  public ConfigAlteration(ConfigLookup configs) {
    this.rules = new ConfigRules(configs);
    this.cordoned = new CordonedDirectories(configs);
  }

  public void checkBrokerConfigsWith(Consumer<Map<String, String>> check) {
    brokerCheck = check;
  }

  /** The outcome that each edit would have. */
  public Map<ConfigResource, Outcome<Void>> validate(
      MetadataImage image, Map<ConfigResource, ConfigEdit> edits) {
    return decide(image, edits, Policies.NONE).response();
  }

  ControllerResult<Map<ConfigResource, Outcome<Void>>> decide(
      MetadataImage image, Map<ConfigResource, ConfigEdit> edits, Policies policies) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    Map<ConfigResource, Outcome<Void>> outcomes = new LinkedHashMap<>();
    edits.forEach((resource, edit) ->
        outcomes.put(
            resource,
            Outcome.from(() -> {
              records.addAll(edit(image, resource, edit, policies));
              return null;
            })));
    return new ControllerResult<>(records, outcomes);
  }

  private List<ApiMessageAndVersion> edit(
      MetadataImage image, ConfigResource resource, ConfigEdit edit, Policies policies) {
    Map<String, String> current = image.configs().configMapForResource(resource);
    Map<String, String> wanted = edit.apply(current);
    wanted.values().forEach(ConfigAlteration::checkLength);
    rules.check(image, resource, wanted);
    if (brokerCheck != null
        && resource.type() == ConfigResource.Type.BROKER
        && !resource.isDefault()) {
      brokerCheck.accept(wanted);
    }
    Map<String, String> changes = new HashMap<>();
    for (String name : edit.namedConfigs(wanted)) {
      // As in Kafka, the policy also gets a broker config that keeps its value.
      if (resource.type() == ConfigResource.Type.BROKER
          || !Objects.equals(current.get(name), wanted.get(name))) {
        changes.put(name, wanted.get(name));
      }
    }
    if (changes.get(CordonedDirectories.SETTING) != null) {
      cordoned.check(image, changes.get(CordonedDirectories.SETTING));
    }
    policies.checkConfigs(resource, changes);
    TreeSet<String> names = new TreeSet<>(current.keySet());
    names.addAll(wanted.keySet());
    List<ApiMessageAndVersion> records = new ArrayList<>();
    for (String name : names) {
      if (!Objects.equals(current.get(name), wanted.get(name))) {
        records.add(MetadataRecords.config(resource, name, wanted.get(name)));
      }
    }
    return records;
  }

  private static void checkLength(String value) {
    if (value != null && value.length() > MAX_VALUE_LENGTH) {
      throw new InvalidConfigurationException(
          "A config value may have at most "
              + MAX_VALUE_LENGTH
              + " characters, but this one has "
              + value.length()
              + ".");
    }
  }
}
