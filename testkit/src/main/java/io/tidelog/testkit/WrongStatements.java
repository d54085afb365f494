package io.tidelog.testkit;

import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.LongStream;

/**
 * Lists the faults that make a data directory's checkpoints wrong while keeping their format: a
 * changed number, a lost or duplicated line, and a file that is empty, missing or a copy of
 * another.
 */
public final class WrongStatements {
  private final long[] numbers;
  private final Map<Path, String> texts = new TreeMap<>();
  private final Set<String> partitions = new TreeSet<>();
  private final Set<Harm> all = new LinkedHashSet<>();

  private WrongStatements(long[] numbers) {
    this.numbers = numbers;
  }

  /**
   * Returns the faults for a directory.
   *
   * @param files all of its files, with their contents
   * @param numbers the replacements for each number, in addition to that number plus and minus one
   */
  public static List<Harm> in(Map<Path, byte[]> files, long... numbers) {
    WrongStatements wrong = new WrongStatements(numbers);
    files.forEach((file, bytes) -> {
      if (file.toString().endsWith("-checkpoint")) {
        String text = new String(bytes, StandardCharsets.UTF_8);
        wrong.texts.put(file, text);
        if (isOfOffsets(file)) {
          lines(text).forEach(line -> wrong.partitions.add(partition(line)));
        }
      }
    });
    wrong.texts.forEach(wrong::add);
    return List.copyOf(wrong.all);
  }

  private static boolean isOfOffsets(Path file) {
    return file.toString().endsWith("-offset-checkpoint");
  }

  private static List<String> lines(String checkpoint) {
    return checkpoint.lines().skip(2).toList();
  }

  private static String partition(String line) {
    return line.substring(0, line.lastIndexOf(' '));
  }

  private void add(Path file, String text) {
    all.add(new Harm(file, "gone", Optional.empty(), List.of(file)));
    say(file, "empty", "");
    texts.forEach((other, itsText) -> {
      boolean isBeside = other.getParent().equals(file.getParent());
      if (isBeside && isOfOffsets(other) || other.endsWith(file.getFileName())) {
        say(file, "a copy of " + other, itsText);
      }
    });
    List<String> lines = lines(text);
    for (int i = 0; i < lines.size(); i++) {
      replace(file, lines, i);
      replace(file, lines, i, lines.get(i), lines.get(i));
      replaceNumbers(file, lines, i);
    }
    if (isOfOffsets(file)) {
      Set<String> unsaid = new TreeSet<>(partitions);
      lines.forEach(line -> unsaid.remove(partition(line)));
      for (String partition : unsaid) {
        List<String> more = new ArrayList<>(lines);
        more.add(partition + " 0");
        replaceNumbers(file, more, lines.size());
      }
    }
  }

  /** Replaces each offset or epoch, and increments the partition number. */
  private void replaceNumbers(Path file, List<String> lines, int at) {
    String[] fields = lines.get(at).split(" ");
    for (int field = isOfOffsets(file) ? 1 : 0; field < fields.length; field++) {
      long right = Long.parseLong(fields[field]);
      boolean isPartition = isOfOffsets(file) && field == 1;
      LongStream others =
          isPartition
              ? LongStream.of(right + 1)
              : LongStream.concat(LongStream.of(right - 1, right + 1), LongStream.of(numbers));
      for (long other : others.toArray()) {
        String[] changed = fields.clone();
        changed[field] = Long.toString(other);
        replace(file, lines, at, String.join(" ", changed));
      }
    }
  }

  private void replace(Path file, List<String> lines, int at, String... others) {
    List<String> now = new ArrayList<>(lines);
    now.remove(at);
    now.addAll(at, List.of(others));
    String text = "0\n" + now.size() + "\n" + String.join("\n", now) + "\n";
    say(file, lines.get(at) + " is " + List.of(others), text);
  }

  private void say(Path file, String what, String text) {
    if (!text.equals(texts.get(file))) {
      all.add(Harm.said(file, what, text));
    }
  }
}
