package io.tidelog.config;

/** The names of the continuous backup's settings. */
public final class BackupSettings {
  public static final String PREFIX = "tidelog.backup.";
  public static final String LOCATION = PREFIX + "location";
  public static final String INTERVAL_MS = PREFIX + "interval.ms";
  public static final String RETENTION_MS = PREFIX + "retention.ms";
  public static final String SECRETS_KEY = PREFIX + "secrets.key";
  public static final String WITHOUT_SECRETS = PREFIX + "without.secrets";
  public static final String MIN_FREE_PERCENT = PREFIX + "min.free.percent";

  public static final String CHECK_PERIOD_MS = PREFIX + "check.period.ms";
  public static final String ON_EMPTY = PREFIX + "on.empty.directory";

  private BackupSettings() {}
}
