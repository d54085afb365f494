package io.tidelog.conformance;

import java.util.Locale;

/** What a case ran on. */
enum Mode {
  SINGLE,
  CLUSTER,
  KAFKA,
  /** The case was left out, or created no node. */
  NONE;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }
}
