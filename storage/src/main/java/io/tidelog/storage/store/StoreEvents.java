package io.tidelog.storage.store;

/**
 * Receives the store's events that may interest an operator, one sentence each. The broker turns
 * them into log lines and metrics.
 */
public interface StoreEvents {
  StoreEvents SILENT = (kind, sentence) -> {};

  /** The kind of event. */
  enum Kind {
    RECOVERED,
    REPAIRED,
    DELETED,
    FULL,
    COMPACTED,
    UNCLEANABLE,
    FAILED
  }

  void happened(Kind kind, String sentence);
}
