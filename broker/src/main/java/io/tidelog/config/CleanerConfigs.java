package io.tidelog.config;

import io.tidelog.storage.store.CleanerSettings;
import java.util.Map;

/** Converts {@code log.cleaner.*} to the engine's settings. */
public final class CleanerConfigs {
  static final String THREADS = "log.cleaner.threads";
  static final String DEDUPE_BUFFER_SIZE = "log.cleaner.dedupe.buffer.size";

  private CleanerConfigs() {}

  /**
   * The cleaner's settings for these broker settings.
   *
   * @throws IllegalArgumentException if the engine rejects a value
   */
  public static CleanerSettings settings(Map<String, String> values) {
    ServerSettings settings = new ServerSettings(values);
    int threads = settings.integer(THREADS);
    return new CleanerSettings(
        settings.flag("log.cleaner.enable") && threads != 0
            ? CleanerSettings.Schedule.WHEN_DUE
            : CleanerSettings.Schedule.ON_REQUEST,
        threads == 0 ? 1 : threads,
        settings.number(DEDUPE_BUFFER_SIZE),
        Double.parseDouble(settings.text("log.cleaner.io.buffer.load.factor")),
        settings.integer("log.cleaner.io.buffer.size"),
        Double.parseDouble(settings.text("log.cleaner.io.max.bytes.per.second")),
        settings.number("log.cleaner.backoff.ms"));
  }
}
