package io.tidelog.bench.result;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** What one run measured: each row is printed as soon as it is known, all are written down. */
public final class Report {
  private static final String FAILED = "failed";

  private final Map<String, String> facts;
  private final List<Comparison> rows = new ArrayList<>();

  private final long begunNs = System.nanoTime();

  private Report(Map<String, String> facts) {
    this.facts = facts;
  }

  /**
   * Begins one: prints what its figures depend on.
   *
   * @param java that of the servers, or of Kafka's tools
   * @param plan what is done, how often
   */
  public static Report begin(Path java, String plan) throws IOException {
    Map<String, String> facts = Surroundings.look(java);
    facts.put("plan", plan);
    facts.forEach((name, value) -> System.out.println(name + ": " + value));
    System.out.println("\n" + Table.head());
    return new Report(facts);
  }

  /** Adds a row. */
  public void add(Comparison row) {
    System.out.println(Table.row(row));
    rows.add(row);
  }

  /** Adds a result that has no ratio. */
  public void note(String name, String value) {
    System.out.println(name + ": " + value);
    facts.put(name, value);
  }

  /** Tells of a load that gave no rows, here and in the files. */
  public void failed(String load, Exception why) {
    System.out.println(load + " failed: " + why);
    why.printStackTrace();
    facts.merge(FAILED, load, (before, next) -> before + ", " + next);
  }

  /** Whether no load has failed. */
  public boolean isWhole() {
    return !facts.containsKey(FAILED);
  }

  /** Whether it has no row. */
  public boolean isEmpty() {
    return rows.isEmpty();
  }

  /**
   * Writes it down under the time of this moment.
   *
   * @param kind the end of the files' names
   */
  public void write(Path folder, String kind) throws IOException {

    facts.put("took", (System.nanoTime() - begunNs) / 1_000_000_000 + " s");
    Path stem = ResultFile.stem(folder, kind);
    ResultFile.write(stem, facts, rows);
    System.out.println("\nwritten to " + stem + ".md and .json");
  }
}
