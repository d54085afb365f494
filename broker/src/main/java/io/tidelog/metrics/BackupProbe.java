package io.tidelog.metrics;

/** A broker's part in the continuous backup. Thread-safe. */
public interface BackupProbe {
  /** The age of the state in the newest restore point; -1 if it is unknown. */
  long ageMs();

  boolean isWriter();

  long uploadedBytes();

  long requests();

  /** The bytes of records that healing has downloaded. */
  long healingBytes();
}
