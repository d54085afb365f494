package io.tidelog.conformance;

/** A test called a part of Kafka that has no stub. It is an error so that no wait retries it. */
final class NeedsInternals extends Error {
  NeedsInternals(String part) {
    super(part);
  }
}
