package io.tidelog.metrics;

/** The fetches of a broker at this moment. Thread-safe. */
public interface FetchGauges {
  /** Those that wait for records. */
  int delayedFetches();

  int sessions();

  /** The sessions that have had to give way to new ones since startup. */
  long evictedSessions();
}
