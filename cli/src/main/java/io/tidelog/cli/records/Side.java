package io.tidelog.cli.records;

/** The key or the value of a record, which have the same options. */
enum Side {
  KEY,
  VALUE;

  <T> T of(T key, T value) {
    return this == KEY ? key : value;
  }

  String word() {
    return of("key", "value");
  }

  /** An option's name for this side, such as --key-schema for "schema". */
  String option(String name) {
    return of("--key-", "--") + name;
  }
}
