package io.tidelog.console.records;

import io.tidelog.config.SettingsFile;
import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.schemas.NumberFormat;
import io.tidelog.schemas.SchemaFile;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registry;
import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.schemas.source.SchemasTopic;
import io.tidelog.storage.runtime.SteadyClock;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The schemas of a console, which all users share. Without settings, nothing of the module schemas
 * is loaded until a record has a prefix or a user produces. Thread-safe.
 */
public final class Decoders {
  private static final Logger LOG = LoggerFactory.getLogger(Decoders.class);

  /** Any other key may be a part of a password or of a PEM key, so no warning quotes it. */
  private static final String NAME = "[a-z]{1,30}(\\.[a-z_-]{1,30}){1,9}";

  /** By topic, or by topic and ":key". */
  private final Map<String, SchemaFile> files = new HashMap<>();

  private final List<SchemaSource> registry = new ArrayList<>();
  private Schemas shared;
  private SchemasTopic index;
  private String indexedTopicId;

  /** Has only the topic _schemas. */
  public Decoders() {}

  /**
   * Reads the files, and contacts nothing.
   *
   * @param url of the registry; may be empty
   * @param config a properties file for the registry; may be empty
   * @param schemaFiles each as TOPIC=FILE or TOPIC:key=FILE, with #MESSAGE for Protobuf
   * @throws IllegalArgumentException with a sentence for the user
   */
  public Decoders(String url, String config, List<String> schemaFiles) {
    if (!url.isEmpty() || !config.isEmpty()) {
      Map<String, String> settings = config.isEmpty() ? new HashMap<>() : read(config);
      warnOfUnread(config, settings);
      if (!url.isEmpty()) {
        settings.put(Registry.URL, url);
      }
      registry.add(
          Registry.of(settings)
              .orElseThrow(() ->
                  new IllegalArgumentException(
                      "%s has no %s, and no URL is given.".formatted(config, Registry.URL))));
    }
    for (String entry : schemaFiles) {
      FileEntry.add(entry, files);
    }
  }

  private static Map<String, String> read(String config) {
    try {
      return new HashMap<>(SettingsFile.read(Path.of(config)));
    } catch (IOException | IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "The registry's settings in %s cannot be read: %s.".formatted(config, e), e);
    }
  }

  private static void warnOfUnread(String config, Map<String, String> settings) {
    Set<String> known = Registry.settingNames();
    List<String> names =
        settings.entrySet().stream()
            .filter(one -> !Registry.isLoginSource(one.getKey(), one.getValue()))
            .map(Map.Entry::getKey)
            .filter(name -> !known.contains(name))
            .map(name -> name.matches(NAME) ? name : "a line that is not NAME=VALUE")
            .distinct()
            .sorted()
            .toList();
    if (!names.isEmpty()) {
      LOG.warn(
          "{} has settings that the registry's client does not read: {}. It reads {}, {}, {} and schema.registry.ssl.*.",
          config,
          String.join(", ", names),
          Registry.URL,
          Registry.USER_INFO,
          Registry.TOKEN);
    }
  }

  /** Separate, so that the schema jars are not opened at startup. */
  private static final class FileEntry {
    static void add(String entry, Map<String, SchemaFile> files) {
      if (!entry.matches("[\\w.-]+(:key|:value)?=.+")) {
        throw new IllegalArgumentException(
            "Invalid schema file \"%s\": expected TOPIC=FILE or TOPIC:key=FILE.".formatted(entry));
      }
      String[] parts = entry.split("=", 2);
      String[] file = parts[1].split("#(?=[\\w.]+$)", 2);
      try {
        files.put(
            parts[0].replace(":value", ""),
            SchemaFile.read(Path.of(file[0]), file.length > 1 ? file[1] : null));
      } catch (SchemaException e) {
        throw new IllegalArgumentException(
            "The schema of %s cannot be used: %s.".formatted(parts[0], e.getMessage()), e);
      }
    }
  }

  /** For one request to a topic that the user may read. */
  public TopicDecoder of(Call call, Cluster cluster, TopicData topic, InstantSource clock) {
    return new TopicDecoder(
        topic.isInternal(),
        files.get(topic.name() + ":key"),
        files.get(topic.name()),
        numberFormat(call, "keyFormat"),
        numberFormat(call, "valueFormat"),
        clock,
        () -> StoredSchemas.after(shared(clock), this, call, cluster));
  }

  private static NumberFormat numberFormat(Call call, String parameter) {
    return call.has(parameter) ? call.choice(parameter, NumberFormat.LONG) : null;
  }

  /** For one request to a topic that the user may describe. */
  public TopicEncoders encoders(Call call, Cluster cluster, TopicData topic, InstantSource clock) {
    return new TopicEncoders(
        topic.name(),
        files.get(topic.name() + ":key"),
        files.get(topic.name()),
        StoredSchemas.after(shared(clock), this, call, cluster));
  }

  private synchronized Schemas shared(InstantSource clock) {
    if (shared == null) {
      shared = new Schemas(registry, new SteadyClock(clock, System::nanoTime));
    }
    return shared;
  }

  /** A topic that was deleted and created again gets a new index. */
  synchronized SchemasTopic indexOf(TopicData topic) {
    if (index == null || !Objects.equals(indexedTopicId, topic.id())) {
      index = new SchemasTopic();
      indexedTopicId = topic.id();
    }
    return index;
  }
}
