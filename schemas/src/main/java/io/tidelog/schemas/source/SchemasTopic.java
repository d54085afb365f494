package io.tidelog.schemas.source;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.Consumer;

/**
 * An index of the topic in which Confluent's registry and Karapace keep their schemas. It holds
 * only offsets and hashes. Each look-up reads the text through the caller's own {@link Log}, so
 * users with different ACLs can share an index.
 */
public final class SchemasTopic {
  public static final String NAME = "_schemas";

  /** Ids and versions, each with one more for every 64 characters of a new subject. */
  private static final long MAX_ENTRIES = Runtime.getRuntime().maxMemory() / 2048;

  private static final int GUID_CHARS = 36;

  /** The topic's first partition. */
  public interface Log {
    /** Passes on the records from an offset, until the log ends or the visitor returns false. */
    void read(long offset, Visitor visitor) throws IOException;

    default void close() {}
  }

  /** Takes a record. The key and the value may be null. */
  public interface Visitor {
    boolean visit(long offset, byte[] key, byte[] value);
  }

  private record Version(long offset, boolean isDeleted) {}

  private record Place(String subject, int version) {}

  private record Fingerprint(int id, int hash, long offset) {}

  /** Of the versions in the default context that have no tombstone. */
  private final Map<Place, Fingerprint> fingerprints = new HashMap<>();

  private final Map<Integer, Long> ids = new HashMap<>();
  private final Map<String, NavigableMap<Integer, Version>> subjects = new HashMap<>();
  private final Map<String, Long> guids = new HashMap<>();
  private long entries;
  private long next;

  /** Makes a consumer at the first look-up. It needs no group, and should not create topics. */
  public static SchemaSource through(
      Supplier<Consumer<byte[], byte[]>> consumers, Duration timeout) {
    return new SchemasTopic().in(new ConsumedLog(consumers, timeout));
  }

  public SchemaSource in(Log log) {
    return new SchemaSource() {
      @Override
      public String name() {
        return "the topic " + NAME;
      }

      @Override
      public Optional<Registered> byId(int id) throws IOException {
        Optional<Registered> found =
            find(log, isAmbiguous(id), () -> offsetOf(id), value -> value.path("id").asInt() == id);
        if (isAmbiguous(id)) {
          throw new WithheldSchemaException(
              "the topic %s has several schemas with id %d".formatted(NAME, id));
        }
        return found;
      }

      @Override
      public Optional<Registered> byGuid(UUID guid) throws IOException {
        String text = guid.toString();
        return find(
            log, false, () -> guids.get(text), value -> guidsOf(value).anyMatch(text::equals));
      }

      @Override
      public Optional<Registered> bySubject(String subject, int version) throws IOException {
        return find(
            log,
            version == LATEST,
            () -> offsetOf(subject, version),
            value ->
                value.path("subject").asText().equals(subject)
                    && (version == LATEST || value.path("version").asInt() == version));
      }

      @Override
      public void close() {
        log.close();
      }
    };
  }

  /** Another registry may have given one id to several schemas. A later tombstone ends that. */
  private synchronized boolean isAmbiguous(int id) {
    return withId(id).map(Fingerprint::hash).distinct().count() > 1;
  }

  private Stream<Fingerprint> withId(int id) {
    return ids.containsKey(id)
        ? fingerprints.values().stream().filter(stored -> stored.id == id)
        : Stream.empty();
  }

  private static Stream<String> guidsOf(JsonNode value) {
    return value.path("schema").isTextual()
        ? Stream.of(Guids.of(value), value.path("guid").asText())
            .filter(guid -> guid.length() == GUID_CHARS)
        : Stream.empty();
  }

  /** Prefers a version that has no tombstone. */
  private Long offsetOf(int id) {
    return withId(id).map(Fingerprint::offset).max(Long::compare).orElse(ids.get(id));
  }

  private Long offsetOf(String subject, int wanted) {
    for (var version : subjects.getOrDefault(subject, new TreeMap<>()).descendingMap().entrySet()) {
      if (wanted == SchemaSource.LATEST
          ? !version.getValue().isDeleted
          : version.getKey() == wanted) {
        return version.getValue().offset;
      }
    }
    return null;
  }

  /** Compaction may have removed an indexed record. Then the topic is indexed again. */
  private synchronized Optional<Registered> find(
      Log log, boolean needsEnd, Supplier<Long> offset, Predicate<JsonNode> isWanted)
      throws IOException {
    for (int attempt = 0; attempt < 2; attempt++) {
      if (needsEnd || offset.get() == null) {
        log.read(next, this::add);
        if (entries >= MAX_ENTRIES && (needsEnd || offset.get() == null)) {
          throw new IOException(
              "the topic %s has more than %d ids and versions".formatted(NAME, MAX_ENTRIES));
        }
      }
      if (offset.get() == null) {
        break;
      }
      byte[][] found = new byte[1][];
      log.read(
          offset.get(),
          (at, key, value) -> {
            found[0] = value;
            return false;
          });
      JsonNode value = Registered.tree(found[0]);
      if (isWanted.test(value)) {
        return Registered.of(value, 0);
      }
      ids.clear();
      fingerprints.clear();
      guids.clear();
      subjects.clear();
      entries = 0;
      next = 0;
    }
    return Optional.empty();
  }

  /** Karapace writes an empty value instead of a tombstone. */
  private static boolean isDeletion(byte[] value) {
    return value == null || value.length == 0;
  }

  /** Ignores what it does not understand, such as the records of a subject's configuration. */
  private boolean add(long offset, byte[] keyBytes, byte[] valueBytes) {
    if (entries >= MAX_ENTRIES) {
      return false;
    }
    next = offset + 1;
    JsonNode key = Registered.tree(keyBytes);
    JsonNode value = Registered.tree(valueBytes);
    String subject = key.path("subject").asText();
    String type = key.path("keytype").asText();
    Place place = new Place(subject, key.path("version").asInt());
    if (type.equals("SCHEMA") && value.path("schema").isTextual()) {
      entries += subjects.containsKey(subject) ? 0 : 1 + subject.length() / 64;
      Version version = new Version(offset, value.path("deleted").asBoolean());
      var versions = subjects.computeIfAbsent(subject, unused -> new TreeMap<>());
      entries += versions.put(key.path("version").asInt(), version) == null ? 1 : 0;
      guidsOf(value)
          .filter(guid -> guids.size() < MAX_ENTRIES)
          .forEach(guid -> guids.put(guid, offset));
      // A subject such as ":.staging:orders" is in another context, which has its own ids.
      if (!subject.startsWith(":.")) {
        entries += ids.put(value.path("id").asInt(), offset) == null ? 1 : 0;
        Registered schema = Registered.of(value, 0).orElseThrow();
        fingerprints.put(place, new Fingerprint(schema.id(), schema.essence().hashCode(), offset));
      }
    } else if (type.equals("SCHEMA") && isDeletion(valueBytes) && subjects.containsKey(subject)) {
      fingerprints.remove(place);
      subjects.get(subject).computeIfPresent(key.path("version").asInt(), SchemasTopic::deleted);
    } else if (type.equals("DELETE_SUBJECT") && subjects.containsKey(subject)) {
      subjects
          .get(subject)
          .headMap(value.path("version").asInt(), true)
          .replaceAll(SchemasTopic::deleted);
    }
    return true;
  }

  /** Old records may still need it, so it can be found as long as the topic has it. */
  private static Version deleted(int unusedNumber, Version version) {
    return new Version(version.offset, true);
  }
}
