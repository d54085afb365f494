package io.tidelog.config;

import static org.apache.kafka.common.config.ConfigDef.Type.BOOLEAN;
import static org.apache.kafka.common.config.ConfigDef.Type.INT;
import static org.apache.kafka.common.config.ConfigDef.Type.PASSWORD;
import static org.apache.kafka.common.config.ConfigDef.Type.STRING;

import io.tidelog.config.Setting.Effect;
import io.tidelog.config.Setting.Range;
import io.tidelog.config.Setting.Section;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;

/** Collects the settings of one feature. */
public final class SettingRows {
  private final List<Setting> rows = new ArrayList<>();
  private final Section section;

  public SettingRows(Section section) {
    this.section = section;
  }

  public List<Setting> toList() {
    return List.copyOf(rows);
  }

  /** The settings with which a feature reaches an object store. */
  public void objectStore(String prefix) {
    text(
        prefix + "s3.endpoint",
        STRING,
        null,
        "The URL of an S3-compatible server. Not needed for AWS.");
    text(
        prefix + "s3.region",
        STRING,
        null,
        "The bucket's region. Without it, the AWS SDK's usual sources apply.");
    text(
        prefix + "s3.path.style",
        BOOLEAN,
        null,
        "Whether the bucket is named in the path and not in the host name. True by default if an endpoint is set.");
    text(
        prefix + "s3.access.key.id",
        PASSWORD,
        null,
        "The access key. Without it, the AWS SDK's usual credentials apply.");
    text(prefix + "s3.secret.access.key", PASSWORD, null, "The secret of that key.");
    text(
        prefix + "s3.kms.key.id",
        STRING,
        null,
        "The KMS key that the server encrypts new objects with. Without it, the bucket's default applies.");
    text(
        prefix + "s3.conditional.writes",
        BOOLEAN,
        "true",
        "False for a server without `If-None-Match`. Two writers that start at the same moment then do not notice each other.");
    number(
        prefix + "timeout.ms",
        INT,
        "30000",
        1,
        "How long a request to the store may make no progress.");
  }

  public void text(String name, ConfigDef.Type type, @Nullable String defaultValue, String doc) {
    add(name, type, defaultValue, null, Effect.STATIC, doc);
  }

  public void number(String name, ConfigDef.Type type, String defaultValue, long min, String doc) {
    Range range = new Range(min, type == INT ? Integer.MAX_VALUE : Long.MAX_VALUE, false);
    add(name, type, defaultValue, range, Effect.STATIC, doc);
  }

  void add(
      String name,
      ConfigDef.Type type,
      @Nullable String defaultValue,
      @Nullable Range range,
      Effect effect,
      String doc) {
    rows.add(new Setting(section, name, type, defaultValue, range, effect, null, 1, doc));
  }

  void add(Setting row) {
    rows.add(row);
  }
}
