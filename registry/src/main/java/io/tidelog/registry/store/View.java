package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.format.Compatibility;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The registry as one user may see it, with the API's errors for missing subjects, versions and
 * ids.
 *
 * @param mayRead of a subject. What a readable version refers to is readable too.
 */
public record View(Subjects all, Level defaultLevel, Predicate<String> mayRead) {
  private static final int MAX_SUBJECT_CHARS = 1000;

  /** A parsed schema takes many times its size, so lookups parse one at a time. */
  private static final Object FORMATTING = new Object();

  private static final Pattern TOPIC_SUFFIX = Pattern.compile("key|value|([\\w.]*\\.)?[A-Z]\\w*");

  /** Without the prefix of the default context. */
  static String unqualified(String text) {
    return text.startsWith(":.:") ? text.substring(":.:".length()) : text;
  }

  /** The valid, unqualified subject that a request names. */
  public static String subjectOf(String text) {
    String subject = unqualified(text);
    if (subject.startsWith(":.") || subject.startsWith(":*:")) {
      throw RegistryException.namedContext();
    } else if (subject.isEmpty()
        || subject.length() > MAX_SUBJECT_CHARS
        || subject.equals("__GLOBAL")
        || subject.equals("__EMPTY")
        || subject
            .codePoints()
            .anyMatch(
                c -> Character.isISOControl(c) || Character.getType(c) == Character.SURROGATE)) {
      throw new RegistryException(
          RegistryException.INVALID_SUBJECT,
          "The subject is not valid: expected 1 to "
              + MAX_SUBJECT_CHARS
              + " characters, none of them a control character.");
    }
    return subject;
  }

  /**
   * The topic of TOPIC-key, TOPIC-value and TOPIC-RecordName. Any other subject stands for itself.
   */
  public static String topicOf(String subject) {
    int hyphen = subject.lastIndexOf('-');
    return hyphen > 0
            && TOPIC_SUFFIX.matcher(subject).region(hyphen + 1, subject.length()).matches()
        ? subject.substring(0, hyphen)
        : subject;
  }

  public boolean isVisible(Version version) {
    Set<Key> seen = new HashSet<>();
    Deque<Version> left = new ArrayDeque<>();
    for (Version next = version; next != null; next = left.poll()) {
      if (mayRead.test(next.subject())) {
        return true;
      }
      all.referrersOf(next).stream()
          .filter(referrer -> seen.add(Key.of(referrer)))
          .forEach(left::add);
    }
    return false;
  }

  /** The subjects that have a version of the wanted kind. */
  public Stream<String> names(String prefix, Predicate<Version> isWanted) {
    return all.names().tailSet(prefix).stream()
        .takeWhile(name -> name.startsWith(prefix))
        .filter(name ->
            all.versionsOf(name).values().stream().anyMatch(isWanted) && mayRead.test(name));
  }

  /** The oldest first. */
  public List<Version> live(String subject) {
    return all.versionsOf(subject).values().stream()
        .filter(version -> !version.isDeleted())
        .toList();
  }

  /** The oldest first; never empty. */
  public List<Version> versions(String subject, boolean withDeleted) {
    List<Version> versions =
        withDeleted ? List.copyOf(all.versionsOf(subject).values()) : live(subject);
    if (versions.isEmpty()) {
      throw RegistryException.noSubject(subject);
    }
    return versions;
  }

  /** -1 for the latest. */
  public static int numberOf(String version) {
    if (version.equalsIgnoreCase("latest") || version.equals("-1")) {
      return -1;
    } else if (!version.matches("[1-9][0-9]{0,9}") || Long.parseLong(version) > Integer.MAX_VALUE) {
      throw new RegistryException(
          RegistryException.INVALID_VERSION,
          "The specified version '%.50s' is not a valid version id. Allowed values are between [1, 2^31-1] and the string \"latest\""
              .formatted(version));
    }
    return Integer.parseInt(version);
  }

  public Version version(String subject, int number, boolean withDeleted) {
    List<Version> versions = versions(subject, withDeleted);
    return number < 0
        ? versions.get(versions.size() - 1)
        : versions.stream()
            .filter(one -> one.number() == number)
            .findFirst()
            .orElseThrow(() -> RegistryException.noVersion(number));
  }

  /** The visible versions that have an id; never empty. */
  public List<Version> withId(int id) {
    return nonEmpty(all.withId(id).stream().filter(this::isVisible).toList(), id);
  }

  /** A visible version with an id. If the id has several schemas, the subject must select one. */
  public Version anyWithId(int id, String subject) {
    List<Version> ofSubject =
        all.versionsOf(unqualified(subject)).values().stream()
            .filter(version -> version.id() == id && isVisible(version))
            .toList();
    Collection<Version> versions = ofSubject.isEmpty() ? all.withId(id) : ofSubject;
    Version found = firstVisible(versions.stream(), id);
    if (Subjects.differ(versions)) {
      throw RegistryException.unsupported(
          "several schemas with id %d, which another registry has stored. Select one with ?subject=, or by its GUID"
              .formatted(id));
    }
    return found;
  }

  public Version anyWithGuid(String guid) {
    int id = all.idOfGuid(guid);
    return firstVisible(
        all.withId(id).stream().filter(version -> Subjects.guidsOf(version).anyMatch(guid::equals)),
        id);
  }

  private Version firstVisible(Stream<Version> versions, int id) {
    return nonEmpty(versions.filter(this::isVisible).limit(1).toList(), id).get(0);
  }

  /** Each context has its own ids, so the default context's schema would be the wrong one. */
  public void requireDefaultContext(int id, String subject) {
    boolean namesContext = subject.startsWith(":.") && !subject.startsWith(":.:");
    if (namesContext
        || (all.hasInContext(subject, id)
            && all.withId(id).stream().noneMatch(version -> version.subject().equals(subject)))) {
      throw RegistryException.namedContext();
    }
  }

  /** An alias stands for another subject, so its own versions would be the wrong ones. */
  public void requireNoAlias(String subject) {
    if (!all.setting(Key.CONFIG, subject).path("alias").asText("").isEmpty()) {
      throw Unsupported.storedConfig("alias", subject);
    }
  }

  private static List<Version> nonEmpty(List<Version> versions, int id) {
    if (versions.isEmpty()) {
      throw new RegistryException(
          RegistryException.NO_SCHEMA, "Schema " + (id > 0 ? id + " " : "") + "not found");
    }
    return versions;
  }

  public List<Integer> referrerIds(Version version) {
    return all.referrersOf(version).stream()
        .filter(one -> !one.isDeleted() && isVisible(one))
        .map(Version::id)
        .distinct()
        .sorted()
        .toList();
  }

  /**
   * @param subject empty for the global one
   * @param inherits whether a subject without a config of its own has the global one
   */
  public ObjectNode config(String subject, boolean inherits) {
    JsonNode own = all.setting(Key.CONFIG, subject);
    if (own.isMissingNode() && !subject.isEmpty() && !inherits) {
      throw new RegistryException(
          RegistryException.NO_CONFIG,
          "Subject '" + subject + "' does not have subject-level compatibility configured");
    }
    ObjectNode config =
        subject.isEmpty()
            ? Nodes.object().put("compatibilityLevel", defaultLevel.name())
            : inherits ? config("", true) : config("", true).retain("compatibilityLevel");
    own.propertyStream()
        .filter(field -> !field.getKey().equals("subject") && !field.getValue().isNull())
        .forEach(field -> config.set(field.getKey(), field.getValue()));
    return config;
  }

  public Level level(String subject) {
    return Level.of(config(subject, true).get("compatibilityLevel").asText());
  }

  /** As {@link #config}. */
  public String mode(String subject, boolean inherits) {
    JsonNode own = all.setting(Key.MODE, subject);
    if (own.isMissingNode() && !subject.isEmpty() && !inherits) {
      throw new RegistryException(
          RegistryException.NO_MODE,
          "Subject '" + subject + "' does not have subject-level mode configured");
    }
    String global = all.setting(Key.MODE, "").path("mode").asText("READWRITE");
    return inherits && global.equals("READONLY_OVERRIDE")
        ? global
        : own.path("mode").asText(global);
  }

  /** With the text in the form that the parameter {@code format} asks for. */
  public ObjectNode toJson(Version version, String format) {
    ObjectNode json = version.toJson();
    if (format.equals(
        Map.of("PROTOBUF", "serialized", "AVRO", "resolved").get(version.content().type()))) {
      synchronized (FORMATTING) {
        json.put(
            "schema", Candidate.parse(all, version.content(), new Compatibility()).serialized());
      }
    }
    return json;
  }
}
