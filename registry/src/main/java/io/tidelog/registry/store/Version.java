package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.Comparator;
import java.util.Set;

/**
 * One version of a subject.
 *
 * @param isDeleted softly: its id still works
 * @param isFromRelease04 whether its text is in the form of that release; see {@link #toValue}
 * @param others the stored fields that this registry does not know; null if there are none
 */
public record Version(
    String subject,
    int number,
    int id,
    String guid,
    Content content,
    boolean isDeleted,
    boolean isFromRelease04,
    JsonNode others) {
  static final Comparator<Version> ORDER =
      Comparator.comparing(Version::subject).thenComparingInt(Version::number);

  private static final Set<String> KNOWN =
      Set.of(
          "subject",
          "version",
          "id",
          "guid",
          "schemaType",
          "references",
          "metadata",
          "ruleSet",
          "schema",
          "deleted");

  Version(String subject, int number, int id, String guid, Content content) {
    this(subject, number, id, guid, content, false, false, null);
  }

  static JsonNode othersIn(JsonNode value) {
    ObjectNode others = Nodes.object();
    value
        .propertyStream()
        .filter(field -> !KNOWN.contains(field.getKey()))
        .forEach(field -> others.set(field.getKey(), field.getValue()));
    return others.isEmpty() ? null : others;
  }

  Version deleted() {
    return new Version(subject, number, id, guid, content, true, isFromRelease04, others);
  }

  /** The same schema as a new version of a subject. */
  Version copyAs(String newSubject, int newNumber) {
    return new Version(newSubject, newNumber, id, guid, content, false, isFromRelease04, null);
  }

  /** As responses have it. */
  public ObjectNode toJson() {
    ObjectNode json =
        content.addTo(
            Nodes.object()
                .put("subject", subject)
                .put("version", number)
                .put("id", id)
                .put("guid", guid));
    return isDeleted ? json.put("deleted", true) : json;
  }

  /**
   * As the topic has it. Release 0.4 stored every GUID, which is how its versions are recognized.
   * Now a GUID is stored only if some release would compute another.
   */
  ObjectNode toValue() {
    ObjectNode value = toJson().put("deleted", isDeleted);
    if (!isFromRelease04 && content.guids().stream().allMatch(guid::equals)) {
      value.remove("guid");
    }
    return others == null ? value : value.setAll((ObjectNode) others);
  }
}
