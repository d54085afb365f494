package io.tidelog.feature;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.LONG;
import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.tidelog.config.BackupSettings;
import io.tidelog.config.FeatureSpec;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.Setting;
import io.tidelog.config.SettingRows;
import io.tidelog.health.BackupStatus;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import io.tidelog.health.HealthRules;
import java.util.List;

/** The declaration of the backup. */
public final class BackupSpec implements FeatureSpec, HealthRules {
  public static final String NAME = "the backup";

  public static final Check CHECK = new Check("BACKUP");
  public static final Kind BACKUP_STALE = CHECK.failure("BACKUP_STALE");
  public static final Kind BACKUP_FAILING = CHECK.warning("BACKUP_FAILING");
  public static final Kind BACKUP_LAGGING = CHECK.warning("BACKUP_LAGGING");
  public static final Kind BACKUP_DAMAGED = CHECK.warning("BACKUP_DAMAGED");
  public static final Kind BACKUP_LACKS_SECRETS = CHECK.failure("BACKUP_LACKS_SECRETS");

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public String artifact() {
    return "tidelog-backup";
  }

  @Override
  public List<Setting> settings() {
    SettingRows rows = new SettingRows(Setting.Section.BACKUP);
    rows.text(
        BackupSettings.LOCATION,
        STRING,
        null,
        "Turns the continuous backup on and names its store: `s3://bucket/prefix` or `file:///directory`. All brokers of a cluster need the same.");
    rows.number(
        BackupSettings.INTERVAL_MS,
        INT,
        "10000",
        100,
        "How often a restore point is written, if anything has changed.");
    rows.number(
        BackupSettings.RETENTION_MS,
        LONG,
        "604800000",
        0,
        "How far back the restore points reach.");
    rows.text(
        BackupSettings.SECRETS_KEY,
        PASSWORD,
        null,
        "A passphrase that encrypts SCRAM users, delegation tokens and dynamic TLS and SASL configs. Without it they are not backed up.");
    rows.text(
        BackupSettings.WITHOUT_SECRETS,
        BOOLEAN,
        "false",
        "Accepts a backup that leaves those out because it has no key. Otherwise health, `backup create` and a restore fail.");
    rows.number(
        BackupSettings.MIN_FREE_PERCENT,
        INT,
        "10",
        0,
        "Retention keeps records that are in no restore point, while at least this much of their disk is free. With 0 it always keeps them, and with 100 never.");
    rows.number(
        BackupSettings.CHECK_PERIOD_MS,
        LONG,
        "604800000",
        0,
        "The time in which the newest point is downloaded and checked once, with at most one pack in each interval. 0 turns that off.");
    rows.text(
        BackupSettings.ON_EMPTY,
        STRING,
        "refuse",
        "What a single node does if its data directories are new and the location has restore points: `refuse` to start, `restore` the newest point, restore it and `take-over` the backup, or `start` empty.");
    rows.objectStore(BackupSettings.PREFIX);
    return rows.toList();
  }

  @Override
  public boolean isEnabled(ServerSettings settings) {
    return !settings.explicit().getOrDefault(BackupSettings.LOCATION, "").isBlank();
  }

  @Override
  public Check check() {
    return CHECK;
  }

  @Override
  public void diagnose(Diagnosis diagnosis) {
    for (int broker : diagnosis.lacking(report -> report.backup() != null)) {
      diagnosis.onBroker(
          BACKUP_STALE,
          broker,
          "no restore point is written while broker %d has no backup location".formatted(broker),
          "Give every broker the same tidelog.backup.location.");
    }
    boolean isUsed = false;
    for (Facts.Broker broker : diagnosis.facts().brokers()) {
      BackupStatus backup = broker.report().features().backup();
      isUsed |= backup != null;
      if (backup != null && backup.writer() == broker.id()) {
        checkWriter(backup, diagnosis);
      }
    }
    if (isUsed && !diagnosis.hasResult(CHECK)) {
      diagnosis.skipped(CHECK, "the broker that writes the backup did not report");
    }
  }

  private static void checkWriter(BackupStatus backup, Diagnosis diagnosis) {
    String state =
        backup.point() == 0
            ? "broker %d knows of no restore point".formatted(backup.writer())
            : "restore point %d has the state of %d s ago"
                .formatted(backup.point(), backup.ageMs() / 1000);
    if (backup.isStale() || backup.point() == 0 || !backup.error().isEmpty()) {
      String why = backup.error().isEmpty() ? BackupStatus.UPLOADING : backup.error();
      String advice = "Newer changes have no backup. Remove the cause, and the backup catches up.";
      List<Integer> awaited = backup.awaitedBroker().stream().boxed().toList();
      diagnosis.add(
          (backup.isStale() ? BACKUP_STALE : BACKUP_FAILING)
              .found(1, state + ": " + why, advice, List.of(backup.writer()), List.of())
              .causedBy(awaited.isEmpty() ? null : diagnosis.ifSilent(awaited)));
    }
    diagnosis.ok(CHECK, state);
  }
}
