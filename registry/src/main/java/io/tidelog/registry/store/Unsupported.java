package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.schemas.format.Compatibility;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Something that another registry has stored, and that this one does not honour.
 *
 * @param subject a subject, a context, or "(global)"
 * @param effect what clients get
 */
public record Unsupported(String subject, String feature, String effect) {
  private static final String GLOBAL = "(global)";
  private static final String NO_NEW_VERSIONS = "new versions are rejected";
  private static final String NO_REQUESTS = "requests are rejected";

  private static final Set<String> SUPPORTED_CONFIGS =
      Set.of("subject", "compatibilityLevel", "normalize", Metadata.DEFAULT, Metadata.OVERRIDE);

  /** The configs that decide what a new version means, or whether it is compatible. */
  private static final Set<String> BLOCKING_CONFIGS =
      Set.of("compatibilityGroup", "compatibilityPolicy", "defaultRuleSet", "overrideRuleSet");

  /** The topic whose ACLs hide it; empty for a global setting, which belongs to no subject. */
  public String topic() {
    return subject.equals(GLOBAL) ? "" : View.topicOf(subject);
  }

  private static Stream<String> configsIn(JsonNode config) {
    return config
        .propertyStream()
        .filter(
            field -> Nodes.isSet(field.getValue()) && !isDefault(field.getKey(), field.getValue()))
        .map(Map.Entry::getKey)
        .filter(name -> !SUPPORTED_CONFIGS.contains(name));
  }

  private static boolean isDefault(String name, JsonNode value) {
    String defaults =
        switch (name) {
          case "compatibilityPolicy" -> "STRICT";
          case "validateNewSchemas" -> "true";
          default -> "|false";
        };
    return value.isValueNode() && value.asText().matches(defaults);
  }

  static void requireNoBlockingConfig(View view, String subject) {
    Optional<String> name =
        configsIn(view.config(subject, true)).filter(BLOCKING_CONFIGS::contains).findFirst();
    if (name.isPresent()) {
      boolean isOwn = view.all().setting(Key.CONFIG, subject).hasNonNull(name.get());
      throw storedConfig(name.get(), isOwn ? subject : "");
    }
  }

  static RegistryException storedConfig(String name, String subject) {
    return RegistryException.unsupported(
        "%s, which another registry has stored in %s. Send DELETE %s, and set the compatibility level again"
            .formatted(
                name,
                subject.isEmpty() ? "the global config" : "the config of '" + subject + "'",
                subject.isEmpty() ? "/config" : "/config/" + subject));
  }

  /** Sorted by subject. It parses no schema. */
  public static List<Unsupported> in(Subjects all) {
    List<Unsupported> found = new ArrayList<>();
    all.contexts()
        .forEach(context -> found.add(new Unsupported(context, "a named context", NO_REQUESTS)));
    all.settings()
        .forEach((key, value) -> {
          String subject = key.subject().isEmpty() ? GLOBAL : key.subject();
          if (key.type().equals(Key.CONFIG)) {
            configsIn(value)
                .forEach(name -> found.add(new Unsupported(subject, name, effectOf(name))));
          } else if (!Decision.MODES.contains(value.path("mode").asText())) {
            found.add(
                new Unsupported(
                    subject, "the mode " + value.path("mode").asText(), "it is ignored"));
          }
        });
    all.versions()
        .forEach(version -> {
          if (version.content().ruleSet() != null && !version.isDeleted()) {
            found.add(
                new Unsupported(
                    version.subject(),
                    "ruleSet",
                    "it is served, but no new version can have or inherit it"));
          }
          if (all.withId(version.id()).stream()
              .limit(1)
              .anyMatch(first -> Subjects.differ(List.of(first, version)))) {
            found.add(
                new Unsupported(
                    version.subject(),
                    "a second schema with id " + version.id(),
                    "a request for the id must name the subject"));
          }
        });
    return found.stream().distinct().sorted(Comparator.comparing(Unsupported::subject)).toList();
  }

  private static String effectOf(String config) {
    if (config.equals("alias")) {
      return NO_REQUESTS;
    }
    return BLOCKING_CONFIGS.contains(config) ? NO_NEW_VERSIONS : "it is ignored";
  }

  /** Parses every version that is not deleted. */
  public static Stream<Unsupported> unparsableIn(Subjects all) {
    return all.versions()
        .filter(version -> !version.isDeleted())
        .flatMap(version -> {
          try {
            Candidate.parse(all, version.content(), new Compatibility());
            return Stream.empty();
          } catch (RegistryException e) {
            return Stream.of(
                new Unsupported(
                    version.subject(),
                    "version " + version.number(),
                    "only its exact text finds it. " + e.getMessage()));
          }
        });
  }
}
