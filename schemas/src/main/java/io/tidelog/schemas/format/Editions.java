package io.tidelog.schemas.format;

import com.squareup.wire.schema.internal.parser.OptionElement;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;

/**
 * Spells the forms that only Protobuf's editions have in the grammar of proto3, because Wire knows
 * no editions. The marks that it leaves let the printer restore them. Lines keep their numbers.
 */
@NullMarked
final class Editions {
  /** Begins a reserved name that was written without quotes. */
  static final String UNQUOTED = "\uffff";

  /** An option in place of "export" or "local" before a message or an enum. */
  static final String VISIBILITY = "tidelog.symbol_visibility";

  private static final Pattern TOKEN =
      Pattern.compile(
          "(?s)(?<gap>\\s++|//[^\\n]*+|/\\*.*?(?:\\*/|\\z))"
              + "|\"(?:[^\"\\\\]++|\\\\.)*+\"?|'(?:[^'\\\\]++|\\\\.)*+'?"
              + "|(?<visibility>export|local)(?=\\s++(?:message|enum)\\s++\\w)"
              + "|(?<name>[A-Za-z_]\\w*+)|\\w++|\\.\\(|.");

  private static final Set<String> STATEMENT_ENDS = Set.of(";", "{", "}");

  private Editions() {}

  static String asProto3(String text, int year) {
    StringBuilder out = new StringBuilder();
    String previous = ";";
    String keyword = "";
    for (Matcher token = TOKEN.matcher(text); token.find(); ) {
      String word = token.group();
      if (token.group("gap") != null) {
        out.append(word);
        continue;
      }
      boolean isFirst = STATEMENT_ENDS.contains(previous);
      boolean isVisibility = isFirst && year >= 2024 && token.group("visibility") != null;
      if (isFirst) {
        keyword = isVisibility ? VISIBILITY + ") = " + word : word;
      }
      if (word.equals("option") && previous.equals("import")) {
        throw new IllegalArgumentException("import option is not supported; use a plain import");
      } else if (keyword.equals("reserved")
          && token.group("name") != null
          && (previous.equals("reserved") || previous.equals(","))) {
        out.append('"').append(UNQUOTED).append(word).append('"');
      } else if (word.equals("{") && keyword.startsWith(VISIBILITY)) {
        out.append("{ option (").append(keyword).append(';');
      } else if (!isVisibility) {
        // Wire takes the dot of "features.(pb.java)" for a part of the first name.
        out.append(word.equals(".(") ? " .(" : word);
      }
      previous = word;
    }
    return out.toString();
  }

  /** "export" or "local", from the options of a message or an enum. */
  static Optional<String> visibilityOf(List<OptionElement> options) {
    return options.stream()
        .filter(option -> option.getName().equals(VISIBILITY))
        .map(option -> option.getValue().toString())
        .findFirst();
  }
}
