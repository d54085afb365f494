package io.tidelog.schemas.format;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** One check of a schema against others, with a limit on all its work. Not thread-safe. */
public final class Compatibility {
  public static final long MAX_STEPS = 2_000_000;

  static final int MAX_PROBLEMS = 10;

  /** How messages name the two schemas. */
  String reader;

  String writer;

  private final Set<String> warnings = new LinkedHashSet<>();
  private final String task;
  private long steps;

  public Compatibility() {
    this("comparing it with the earlier versions");
  }

  Compatibility(String task) {
    this.task = task;
  }

  /**
   * Why a consumer with one schema cannot read all data of another; empty if it can.
   *
   * @return lower-case clauses that name the field
   * @throws SchemaException at the limit
   */
  public List<String> whyNot(Schema reading, String readerName, Schema writing, String writerName)
      throws SchemaException {
    reader = readerName;
    writer = writerName;
    if (reading.type() != writing.type()) {
      return List.of(
          "the type is %s in %s and %s in %s"
              .formatted(reading.type(), reader, writing.type(), writer));
    }
    try {
      return reading.whyCannotRead(writing, this).stream()
          .distinct()
          .limit(MAX_PROBLEMS)
          .map(problem -> SchemaException.shorten(problem, 1000))
          .toList();
    } catch (StackOverflowError e) {
      throw new SchemaException("its types refer to each other too deeply to be compared");
    }
  }

  /** The changes seen so far that count as compatible, but can change what a consumer reads. */
  public List<String> warnings() {
    return List.copyOf(warnings);
  }

  void warn(String warning) {
    if (warnings.size() < MAX_PROBLEMS) {
      warnings.add(SchemaException.shorten(warning, 1000));
    }
  }

  /** Counts the parsing of a text. */
  public void parses(long chars) throws SchemaException {
    step(chars / 16);
  }

  void step(long count) throws SchemaException {
    steps += count;
    if (steps > MAX_STEPS) {
      throw new SchemaException(task + " takes more than " + MAX_STEPS + " steps");
    }
  }

  /** A predicate that may reach the limit. */
  interface Test<T> {
    boolean holds(T part) throws SchemaException;
  }

  static <T> boolean any(Iterable<T> parts, Test<T> test) throws SchemaException {
    for (T part : parts) {
      if (test.holds(part)) {
        return true;
      }
    }
    return false;
  }

  /** Objects that are compared by identity, as the key of a map. */
  record Same(List<?> objects) {
    @Override
    public boolean equals(Object other) {
      return other instanceof Same that
          && objects.size() == that.objects.size()
          && IntStream.range(0, objects.size())
              .allMatch(i -> objects.get(i) == that.objects.get(i));
    }

    @Override
    public int hashCode() {
      return objects.stream()
          .mapToInt(System::identityHashCode)
          .reduce(0, (sum, one) -> 31 * sum + one);
    }
  }
}
