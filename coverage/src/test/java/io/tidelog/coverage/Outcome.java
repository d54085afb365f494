package io.tidelog.coverage;

/** What became of a mutant. */
enum Outcome {
  /** A test failed, and not with a timeout. */
  KILLED,
  /** A test hung, or one of its waits expired. A busy machine can cause that too. */
  TIMED_OUT,
  /** All tests that execute the line passed. */
  SURVIVED,
  /** The tests within the bound passed, and others execute the line too. */
  SURVIVED_BOUND,
  /** No recorded test executes the line. */
  NOT_COVERED,
  /** The JVM ended without a result, or the failed test also fails without the mutant. */
  ERROR
}
