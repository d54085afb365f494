package io.tidelog.testkit;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Lists the faults that delete one part of a data directory: a {@code .log} file, a segment or a
 * partition directory.
 */
public final class MissingParts {
  private static final Pattern SEGMENT = Pattern.compile("([0-9]{20})\\.[a-z]+");

  private MissingParts() {}

  /**
   * Returns the faults for a directory.
   *
   * @param files all of its files, with their contents
   */
  public static List<Harm> of(Path directory, Map<Path, byte[]> files) {
    List<Harm> all = new ArrayList<>();
    Map<Path, List<Path>> together = new TreeMap<>();
    for (Path file : files.keySet()) {
      if (!file.getParent().equals(directory)) {
        add(file.getParent(), file, together);
        Matcher segment = SEGMENT.matcher(file.getFileName().toString());
        if (segment.matches()) {
          add(file.resolveSibling(segment.group(1) + ".log"), file, together);
          if (file.toString().endsWith(".log")) {
            all.add(Harm.missing(file, List.of(file)));
          }
        }
      }
    }
    together.forEach((part, gone) -> all.add(Harm.missing(part, gone)));
    return all;
  }

  private static void add(Path part, Path file, Map<Path, List<Path>> together) {
    together.computeIfAbsent(part, first -> new ArrayList<>()).add(file);
  }
}
