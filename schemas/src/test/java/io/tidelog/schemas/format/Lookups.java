package io.tidelog.schemas.format;

import java.util.LinkedHashMap;
import java.util.Map;

/** Uses schemas as the registry does. */
final class Lookups {
  private Lookups() {}

  /** Single quotes stand for double quotes. Each reference is a name, then a text. */
  static Schema parse(Schema.Type type, String text, String... references) throws SchemaException {
    Map<String, String> texts = new LinkedHashMap<>();
    for (int i = 0; i < references.length; i += 2) {
      texts.put(references[i], references[i + 1].replace('\'', '"'));
    }
    return Schema.parse(type, text.replace('\'', '"'), texts, name -> null);
  }

  static Schema stored(Schema sent, boolean isNormalized) throws SchemaException {
    return parse(sent.type(), sent.canonical(isNormalized));
  }

  static boolean finds(Schema sent, boolean isNormalized, Schema version) throws SchemaException {
    Schema printed = stored(sent, isNormalized);
    return Compatibility.any(
        sent.lookupKeys(isNormalized), key -> printed.key(key).equals(version.key(key)));
  }
}
