package io.tidelog.storage.tools.verify;

/** How serious a finding is, in ascending order. */
public enum Severity {
  /** An expected state that needs no action, such as a torn write after a crash. */
  NOTE,
  /** A file is wrong, but it can be rebuilt and no record is lost. */
  WARNING,
  /** Records are corrupt or missing, or consumers can get wrong results. */
  DAMAGE
}
