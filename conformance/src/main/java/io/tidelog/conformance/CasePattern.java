package io.tidelog.conformance;

import java.util.regex.Pattern;

/**
 * Names cases as {@code Class}, {@code Class#method} or {@code Class#method[2]}. The package is
 * optional, {@code *} matches any text, and {@code (a|b)} matches either.
 */
record CasePattern(String text, Pattern methods, Pattern cases) {
  static CasePattern of(String text) {
    String[] parts = text.split("[\\[\\]]", -1);
    String methods =
        "(.*[.$])?"
            + parts[0].replace(".", "\\.").replace("$", "\\$").replace("*", "[^#\\[]*")
            + (text.contains("#") ? "" : "#[^\\[]*");
    String invocation = parts.length == 1 ? "(\\[.*)?" : "\\[(" + parts[1] + ")]";
    return new CasePattern(text, Pattern.compile(methods), Pattern.compile(methods + invocation));
  }

  boolean matchesMethod(String method) {
    return methods.matcher(method).matches();
  }

  boolean matches(String caseName) {
    return cases.matcher(caseName).matches();
  }
}
