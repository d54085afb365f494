package io.tidelog.conformance;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The cases that are left out or expected to fail. {@code exceptions.txt} describes its own format.
 */
record Exceptions(List<Line> lines) {
  enum Kind {
    DIFFERS(Result.Outcome.FAILED),
    WOULD_DIFFER(Result.Outcome.LEFT_OUT),
    INTERNALS(Result.Outcome.NEEDS_INTERNALS),
    UNRUNNABLE(Result.Outcome.LEFT_OUT),
    OMITTED(Result.Outcome.LEFT_OUT);

    final Result.Outcome expected;

    Kind(Result.Outcome expected) {
      this.expected = expected;
    }
  }

  /** A line of cases, and the text that their failure must contain. */
  record Line(Kind kind, CasePattern pattern, Set<Mode> modes, String failure) {
    boolean covers(String name, Mode mode) {
      boolean isAboutTidelog = kind.expected != Result.Outcome.LEFT_OUT;
      return modes.contains(mode)
          && !(mode == Mode.KAFKA && isAboutTidelog)
          && pattern.matches(name);
    }
  }

  private static final Pattern HEADING =
      Pattern.compile("(differs|would differ|internals|unrunnable|omitted): \\S.*");
  private static final Pattern CASES =
      Pattern.compile(" +(\\S+)(?: +(single|cluster))?(?: +\"(.+)\")?");

  static Exceptions read(Path file) throws IOException {
    List<Line> lines = new ArrayList<>();
    Kind kind = null;
    for (String text : Files.readAllLines(file)) {
      Matcher heading = HEADING.matcher(text);
      Matcher cases = CASES.matcher(text);
      if (heading.matches()) {
        kind = Kind.valueOf(heading.group(1).replace(' ', '_').toUpperCase(Locale.ROOT));
      } else if (kind != null && cases.matches()) {
        Set<Mode> modes =
            cases.group(2) == null
                ? EnumSet.allOf(Mode.class)
                : EnumSet.of(Mode.valueOf(cases.group(2).toUpperCase(Locale.ROOT)));
        lines.add(
            new Line(
                kind,
                CasePattern.of(cases.group(1)),
                modes,
                Objects.requireNonNullElse(cases.group(3), "")));
      } else if (!text.isBlank() && !text.startsWith("#")) {
        throw new IllegalArgumentException(
            file + ": expected \"KIND: reason\", or an indented case below it, but found: " + text);
      }
    }
    return new Exceptions(lines);
  }

  Optional<Line> find(String name, Mode mode) {
    return lines.stream().filter(line -> line.covers(name, mode)).findFirst();
  }

  boolean omits(String method) {
    return find(method, Mode.NONE).filter(line -> line.kind == Kind.OMITTED).isPresent();
  }

  boolean leavesOut(String name, Mode mode) {
    return find(name, mode)
        .filter(line -> line.kind.expected == Result.Outcome.LEFT_OUT)
        .isPresent();
  }
}
