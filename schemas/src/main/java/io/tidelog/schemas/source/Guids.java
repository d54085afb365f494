package io.tidelog.schemas.source;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;

/** The fingerprints by which record headers name a schema. Confluent's registry stores none. */
public final class Guids {
  private Guids() {}

  /** Confluent's GUID for a value of {@code _schemas} that has a schema and no rule set. */
  public static String of(JsonNode value) {
    JsonNode metadata = value.path("metadata");
    StringBuilder suffix = new StringBuilder(metadata.isObject() ? "\1" : "");
    sortedFields(metadata.path("tags"))
        .forEach(path -> appendSorted(suffix.append(path.getKey()), path.getValue()));
    sortedFields(metadata.path("properties"))
        .forEach(property -> suffix.append(property.getKey()).append(property.getValue().asText()));
    appendSorted(suffix, metadata.path("sensitive"));
    return md5(value, suffix + jsonOf(value.path("ruleSet")));
  }

  /** The GUID that Tidelog 0.4 computed. It differs only for a schema with metadata. */
  public static String ofRelease04(JsonNode value) {
    return md5(value, jsonOf(value.path("metadata")) + jsonOf(value.path("ruleSet")));
  }

  private static String jsonOf(JsonNode part) {
    return part.isEmpty() ? "" : part.toString();
  }

  private static Stream<Map.Entry<String, JsonNode>> sortedFields(JsonNode object) {
    return object.propertyStream().sorted(Map.Entry.comparingByKey());
  }

  private static void appendSorted(StringBuilder text, JsonNode names) {
    names.valueStream().map(JsonNode::asText).distinct().sorted().forEach(text::append);
  }

  private static String md5(JsonNode value, String suffix) {
    Registered schema = Registered.of(value, 0).orElseThrow();
    try {
      MessageDigest md5 = MessageDigest.getInstance("MD5");
      md5.update(schema.text().getBytes(UTF_8));
      for (Registered.Reference reference : schema.references()) {
        md5.update((reference.name() + reference.subject()).getBytes(UTF_8));
        md5.update(ByteBuffer.allocate(Integer.BYTES).putInt(reference.version()).array());
      }
      ByteBuffer hash = ByteBuffer.wrap(md5.digest(suffix.getBytes(UTF_8)));
      return new UUID(hash.getLong(), hash.getLong()).toString();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JDK has MD5", e);
    }
  }
}
