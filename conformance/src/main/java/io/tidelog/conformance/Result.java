package io.tidelog.conformance;

/**
 * One line of {@code results.tsv}.
 *
 * @param name such as {@code kafka.server.SomeTest#method[2]}, for the second invocation of a
 *     method
 * @param failure the exception and its causes, if any
 */
record Result(Outcome outcome, Mode mode, String jar, String name, long millis, String failure) {
  enum Outcome {
    PASSED,
    FAILED,
    NEEDS_INTERNALS,
    LEFT_OUT
  }

  static Result parse(String line) {
    String[] fields = line.split("\t", -1);
    return new Result(
        Outcome.valueOf(fields[0]),
        Mode.valueOf(fields[1]),
        fields[2],
        fields[3],
        Long.parseLong(fields[4]),
        fields[5]);
  }

  /** The name without its invocation. */
  String method() {
    return name.replaceAll("\\[.*", "");
  }

  String line() {
    return String.join(
        "\t",
        outcome.name(),
        mode.name(),
        jar,
        name,
        Long.toString(millis),
        failure.replaceAll("\\s+", " "));
  }
}
