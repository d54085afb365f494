package io.tidelog.cli.client;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The secrets that a command was given, so that messages of clients and brokers can omit them. */
final class Secrets {
  private static final Pattern SECRET_NAME =
      Pattern.compile(
          "(?i).*(password|secret|passphrase|jaas\\.config|keystore\\.key|user\\.info|auth\\.token)");
  private static final Pattern JAAS_SECRET =
      Pattern.compile("(?i)(?:password|secret|user_[^\\s=]+)\\s*=\\s*(?:\"([^\"]*)|([^\\s;]+))");

  private final List<String> values = new ArrayList<>();

  void addFrom(Map<String, String> configs) {
    configs.forEach((name, value) -> {
      if (SECRET_NAME.matcher(name).matches()) {
        values.add(value.strip());
        for (Matcher option = JAAS_SECRET.matcher(value); option.find(); ) {
          values.add(option.group(option.group(1) == null ? 2 : 1));
        }
      }
    });
    values.removeIf(String::isEmpty);
    values.sort(Comparator.comparingInt(String::length).reversed());
  }

  /** Replaces whole words only: blanking a short password inside other words would reveal it. */
  String hideIn(String message) {
    String hidden = message;
    for (String value : values) {
      hidden = hidden.replaceAll("(?<!\\w)" + Pattern.quote(value) + "(?!\\w)", "[hidden]");
    }
    return hidden;
  }
}
