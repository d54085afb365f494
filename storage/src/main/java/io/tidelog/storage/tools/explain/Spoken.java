package io.tidelog.storage.tools.explain;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.text.Span;
import java.time.Instant;

/** Formats times and settings for use in a sentence. */
final class Spoken {

  private Spoken() {}

  /** The value of cleanup.policy. */
  static String policy(LogSettings settings) {
    String policy = settings.values().get("cleanup.policy");
    return policy.isBlank() ? "empty" : policy;
  }

  /** A moment, in UTC. */
  static String time(long ms) {
    return Instant.ofEpochMilli(ms).toString();
  }

  /** How far a moment lies ahead, or behind. */
  static String distance(long fromMs, long toMs) {
    if (toMs == fromMs) {
      return "now";
    }
    return toMs > fromMs ? "in " + span(toMs - fromMs) : span(fromMs - toMs) + " ago";
  }

  static String span(long ms) {
    return Span.of(ms);
  }
}
