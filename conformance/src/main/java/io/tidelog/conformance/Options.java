package io.tidelog.conformance;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** The command line, which the workers get too. */
record Options(List<CasePattern> chosen, boolean onKafka, boolean resumes, int workers, Path out) {
  /** The directory with {@code exceptions.txt} and the scripts. */
  static final Path HOME = Path.of(System.getProperty("conformance.home", "conformance"));

  static Options parse(String[] arguments) {
    List<CasePattern> chosen = new ArrayList<>();
    boolean onKafka = false;
    boolean resumes = false;
    int workers = 6;
    Path out = HOME.resolve("target/run");
    for (String argument : arguments) {
      String value = argument.substring(argument.indexOf('=') + 1);
      if (argument.equals("--kafka")) {
        onKafka = true;
      } else if (argument.equals("--resume")) {
        resumes = true;
      } else if (argument.matches("--workers=[1-9]\\d*")) {
        workers = Integer.parseInt(value);
      } else if (argument.startsWith("--out=")) {
        out = Path.of(value);
      } else if (argument.startsWith("-")) {
        throw new IllegalArgumentException("invalid option " + argument + "; see --help");
      } else {
        chosen.add(CasePattern.of(argument));
      }
    }
    return new Options(
        chosen.isEmpty() ? List.of(CasePattern.of("*")) : chosen, onKafka, resumes, workers, out);
  }

  boolean choosesAll() {
    return chosen.stream().anyMatch(pattern -> pattern.text().equals("*"));
  }

  boolean chooses(String caseName) {
    return chosen.stream().anyMatch(pattern -> pattern.matches(caseName));
  }
}
