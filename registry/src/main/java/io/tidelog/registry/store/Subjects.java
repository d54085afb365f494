package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.source.Registered;
import io.tidelog.schemas.source.Registered.Reference;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The registry's state, built from the records of {@code _schemas} up to an offset. One thread
 * applies records, and any number read.
 *
 * <p>Invariant: {@link #lastId} is at least every id that a record below {@link #next} has or had.
 * Each of our batches ends with a mark record that holds that id. A missing or unreadable record
 * after the last mark may have had one more id, or an imported id.
 */
public final class Subjects {
  private static final Logger LOG = LoggerFactory.getLogger(Subjects.class);

  /** The ids to skip after records that are gone, because clients may still remember theirs. */
  static final int UNKNOWN_IDS = 10_000;

  static final int VERSION_BYTES = 600;
  private static final int HASH_BYTES = 170;
  private static final int MAX_REPORTED = 10;
  private static final Pattern ID = Pattern.compile("\"id\"\\s*:\\s*\"?(\\d{1,9})");
  private static final NavigableMap<Integer, Version> NONE = Collections.emptyNavigableMap();

  private final NavigableMap<String, NavigableMap<Integer, Version>> subjects =
      new ConcurrentSkipListMap<>();
  private final Map<Integer, Map<Version, Version>> byId = new ConcurrentHashMap<>();
  private final Map<Key, Map<Version, Version>> referrers = new ConcurrentHashMap<>();
  private final Map<Content, Integer> idsOfContents = new ConcurrentHashMap<>();
  private final Map<String, Integer> idsOfGuids = new ConcurrentHashMap<>();

  /** The values of CONFIG and MODE keys. */
  private final Map<Key, JsonNode> settings = new ConcurrentHashMap<>();

  /** Other spellings of keys that have a value in the log. They must be deleted with the key. */
  private final Map<Key, Set<String>> spellings = new ConcurrentHashMap<>();

  /** The offsets of the records that were skipped, by key. A later record of the key repairs it. */
  private final Map<String, Long> unreadable = new ConcurrentHashMap<>();

  private final Map<String, Integer> unreadableVersions = new ConcurrentHashMap<>();

  /** The records of named contexts, which count their ids apart. A config or mode has id 0. */
  private final Map<Key, Integer> idsInContexts = new ConcurrentHashMap<>();

  /** How many of those records have a subject, without its context, and an id. */
  private final Map<Map.Entry<String, Integer>, Integer> usesInContexts = new ConcurrentHashMap<>();

  final AmbiguousMessages ambiguous = new AmbiguousMessages();

  record Hashed(Content content, Schema.Key key) {}

  /** What {@link VersionSearch} has computed; empty for a schema without such a key. */
  final Map<Hashed, Optional<String>> hashes = new ConcurrentHashMap<>();

  /** How many schemas have been parsed against this state. */
  final LongAdder parses = new LongAdder();

  private volatile long next;
  private volatile long maxId;
  private volatile long doubtfulIds;
  private volatile long weight;
  private volatile long lastForeignOffset = -1;
  private volatile long acceptedTo;
  private volatile int lastLeaderEpoch;

  /** Who wrote the last mark; null if there is none. */
  private volatile String markWriter;

  /**
   * @param isOwn whether this registry wrote it
   */
  void apply(SchemaLog.Entry entry, boolean isOwn) {
    skipTo(entry.offset());
    String spelling = entry.key() == null ? "" : new String(entry.key(), StandardCharsets.UTF_8);
    Key key = Key.of(Nodes.parse(entry.key()));
    JsonNode value = valueOf(entry.value());
    unreadable.remove(spelling);
    if (key.type().equals(Key.MARK.type())) {
      if (value != null && value.has("maxId") && entry.writer() != null) {
        maxId = Math.max(maxId, value.get("maxId").asLong());
        doubtfulIds = 0;
        markWriter = entry.writer();
        acceptedTo = isOwn ? value.path("since").asLong() : acceptedTo;
      }
    } else if (!isValid(key, value)) {
      skip(entry, key, spelling);
    } else {
      apply(key, value, entry.writer() != null);
      if (!isOwn && !spelling.equals(key.text()) && value != null) {
        spellings.computeIfAbsent(key, first -> ConcurrentHashMap.newKeySet()).add(spelling);
      } else if (value == null && spellings.containsKey(key)) {
        spellings.get(key).remove(spelling);
      }
    }
    // No registry writes a tombstone for such a key, and it changes no schema.
    boolean isCleanup = key.type().isEmpty() && entry.value() == null;
    lastForeignOffset = isOwn || isCleanup ? lastForeignOffset : entry.offset();
    lastLeaderEpoch = entry.leaderEpoch();
    next = entry.offset() + 1;
  }

  /** Whether a registry would apply this record without a warning. Either part may be null. */
  public static boolean canRead(byte[] key, byte[] value) {
    return value == null || isValid(Key.of(Nodes.parse(key)), valueOf(value));
  }

  /** Null for a deletion, which Karapace writes as an empty value. */
  private static JsonNode valueOf(byte[] value) {
    return value == null || value.length == 0 ? null : Nodes.parse(value);
  }

  /** Other key types and named contexts are not checked, because their values are not used. */
  private static boolean isValid(Key key, JsonNode value) {
    if (value == null || key.subject().startsWith(":.")) {
      return !key.type().isEmpty();
    }
    return switch (key.type()) {
      case Key.SCHEMA ->
          value.path("schema").isTextual()
              && value.path("id").isInt()
              && key.version() > 0
              && !key.subject().isEmpty();
      case Key.DELETE_SUBJECT -> value.path("version").isInt();
      case Key.CONFIG, Key.MODE -> value.isObject();
      default -> !key.type().isEmpty();
    };
  }

  void skipTo(long offset) {
    doubtfulIds += offset - next;
    next = offset;
  }

  private void skip(SchemaLog.Entry entry, Key key, String spelling) {
    if (entry.value() == null) {
      return;
    }
    Matcher id = ID.matcher(new String(entry.value(), StandardCharsets.UTF_8));
    maxId = Math.max(maxId, id.find() ? Long.parseLong(id.group(1)) : 0);
    doubtfulIds++;
    weight += VERSION_BYTES + spelling.length();
    unreadableVersions.merge(key.subject(), key.version(), Math::max);
    unreadable.put(spelling, entry.offset());
    if (unreadable.size() <= MAX_REPORTED) {
      LOG.warn(
          "The schema registry skips the record at offset {}, which it cannot parse",
          entry.offset());
    }
  }

  /** Other key types are left alone. */
  private void apply(Key key, JsonNode value, boolean isByTidelog) {
    if (key.subject().startsWith(":.")) {
      if (!key.type().equals(Key.DELETE_SUBJECT)) {
        Integer old =
            value == null
                ? idsInContexts.remove(key)
                : idsInContexts.put(key, value.path("id").asInt());
        countInContext(key, idsInContexts.get(key), 1);
        countInContext(key, old, -1);
        weigh(key, old != null, value != null);
      }
      return;
    }
    switch (key.type()) {
      case Key.SCHEMA -> replace(key, value == null ? null : versionOf(key, value, isByTidelog));
      case Key.DELETE_SUBJECT -> {
        for (Version version :
            versionsOf(key.subject())
                .headMap(value == null ? 0 : value.get("version").intValue(), true)
                .values()) {
          replace(Key.of(version), version.deleted());
        }
      }
      case Key.CONFIG, Key.MODE -> {
        JsonNode old = value == null ? settings.remove(key) : settings.put(key, value);
        weight += Metadata.weightIn(value) - Metadata.weightIn(old);
        weigh(key, old != null, value != null);
      }
      default -> {}
    }
  }

  private void weigh(Key key, boolean wasStored, boolean isStored) {
    weight +=
        (VERSION_BYTES + 2L * key.subject().length()) * ((isStored ? 1 : 0) - (wasStored ? 1 : 0));
  }

  private Version versionOf(Key key, JsonNode value, boolean isByTidelog) {
    int id = value.get("id").intValue();
    maxId = Math.max(maxId, id);
    Content read = Content.of(value);
    Content content =
        withId(id).stream()
            .limit(1)
            .map(Version::content)
            .filter(read::equals)
            .findFirst()
            .orElse(read);
    return new Version(
        key.subject(),
        key.version(),
        id,
        value.path("guid").isTextual() ? value.get("guid").textValue() : content.guid(),
        content,
        value.path("deleted").asBoolean(),
        isByTidelog
            && value.has("guid")
            && value.get("guid").asText().equals(content.guidOfRelease04()),
        Version.othersIn(value));
  }

  /** A reader sees the old version or the new one throughout. */
  private void replace(Key key, Version added) {
    Version old = versionsOf(key.subject()).get(key.version());
    if (added != null) {
      weight += weightOf(added);
      link(byId, added.id(), added);
      added.content().references().forEach(one -> link(referrers, keyOf(one), added));
      idsOfContents.merge(
          added.content(),
          added.id(),
          (first, id) -> !first.equals(id) && differ(withId(first)) ? id : first);
      guidsOf(added).forEach(guid -> idsOfGuids.putIfAbsent(guid, added.id()));
      subjects
          .computeIfAbsent(key.subject(), first -> new ConcurrentSkipListMap<>())
          .put(key.version(), added);
    } else if (old != null) {
      subjects.get(key.subject()).remove(key.version());
      subjects.remove(key.subject(), NONE);
    }
    if (old != null) {
      unlink(byId, old.id(), old);
      old.content().references().forEach(one -> unlink(referrers, keyOf(one), old));
      weight -= weightOf(old);
      if (withId(old.id()).stream().noneMatch(other -> other.content().equals(old.content()))) {
        idsOfContents.remove(old.content(), old.id());
        guidsOf(old).forEach(guid -> idsOfGuids.remove(guid, old.id()));
        hashes.clear();
      }
    }
  }

  /** Records may carry the GUID that either registry has served for a schema with metadata. */
  static Stream<String> guidsOf(Version version) {
    JsonNode metadata = version.content().metadata();
    return metadata == null || metadata.isEmpty()
        ? Stream.of(version.guid())
        : Stream.concat(Stream.of(version.guid()), version.content().guids().stream());
  }

  /** The versions of an id share their content. */
  private long weightOf(Version version) {
    return VERSION_BYTES
        + 2L * version.subject().length()
        + (byId.containsKey(version.id()) ? 0 : version.content().weight());
  }

  private static Key keyOf(Reference reference) {
    return new Key(Key.SCHEMA, View.unqualified(reference.subject()), reference.version());
  }

  private static <K> void link(Map<K, Map<Version, Version>> index, K key, Version version) {
    index
        .computeIfAbsent(key, first -> new ConcurrentSkipListMap<>(Version.ORDER))
        .put(version, version);
  }

  private static <K> void unlink(Map<K, Map<Version, Version>> index, K key, Version version) {
    index.computeIfPresent(
        key,
        (same, versions) -> {
          versions.computeIfPresent(version, (place, held) -> held == version ? null : held);
          return versions.isEmpty() ? null : versions;
        });
  }

  /** Sorted, with the subjects that are deleted softly. */
  public NavigableSet<String> names() {
    return Collections.unmodifiableNavigableSet(subjects.navigableKeySet());
  }

  /** By number, with those that are deleted softly. */
  public NavigableMap<Integer, Version> versionsOf(String subject) {
    return subjects.getOrDefault(subject, NONE);
  }

  public Collection<Version> withId(int id) {
    return byId.getOrDefault(id, Map.of()).values();
  }

  /** 0 if there is none. */
  public int idOfGuid(String guid) {
    return idsOfGuids.getOrDefault(guid, 0);
  }

  /** Another registry may have given one id to several schemas. */
  static boolean differ(Collection<Version> versions) {
    List<Content> contents = versions.stream().map(Version::content).distinct().toList();
    return contents.size() > 1
        && contents.stream()
                .map(content ->
                    new Registered(0, content.type(), content.text(), content.references())
                        .essence())
                .distinct()
                .count()
            > 1;
  }

  /** None if their id has another schema too, because such an id must not spread. */
  Stream<Version> withContent(Content content) {
    Collection<Version> versions = withId(idsOfContents.getOrDefault(content, 0));
    return differ(versions)
        ? Stream.empty()
        : versions.stream().filter(version -> version.content().equals(content));
  }

  /** The newest first. Equal content can have another id here than in other subjects. */
  Stream<Version> withContent(String subject, Content content) {
    return versionsOf(subject).descendingMap().values().stream()
        .filter(version -> version.content().equals(content) && !differ(withId(version.id())));
  }

  Stream<Version> versions() {
    return subjects.values().stream().flatMap(versions -> versions.values().stream());
  }

  Map<Key, JsonNode> settings() {
    return settings;
  }

  /** The named contexts, such as ":.team:". */
  Stream<String> contexts() {
    return idsInContexts.keySet().stream()
        .map(key -> key.subject().substring(0, key.subject().indexOf(':', 1) + 1))
        .distinct();
  }

  boolean hasInContext(String subject, int id) {
    return usesInContexts.containsKey(Map.entry(subject, id));
  }

  private void countInContext(Key key, Integer id, int change) {
    if (id != null) {
      String subject = key.subject().substring(key.subject().indexOf(':', 1) + 1);
      usesInContexts.merge(
          Map.entry(subject, id), change, (old, more) -> old + more == 0 ? null : old + more);
    }
  }

  Collection<Version> referrersOf(Version version) {
    return referrers.getOrDefault(Key.of(version), Map.of()).values();
  }

  /** A missing node if the subject has no value of its own. The subject "" is the global one. */
  JsonNode setting(String type, String subject) {
    return settings.getOrDefault(new Key(type, subject, 0), Nodes.parse((byte[]) null));
  }

  Set<String> spellingsOf(Key key) {
    return spellings.getOrDefault(key, Set.of());
  }

  int lastVersionOf(String subject) {
    return Math.max(
        versionsOf(subject).isEmpty() ? 0 : versionsOf(subject).lastKey(),
        unreadableVersions.getOrDefault(subject, 0));
  }

  long maxId() {
    return maxId;
  }

  long lastId() {
    return maxId + doubtfulIds + (doubtfulIds > 0 ? UNKNOWN_IDS : 0);
  }

  public int schemaCount() {
    return byId.size();
  }

  /** Sorted. */
  public List<Long> unreadableOffsets() {
    return unreadable.values().stream().sorted().toList();
  }

  /** The offset after the last record. */
  public long next() {
    return next;
  }

  /** About the bytes of heap that it takes. */
  public long weight() {
    return weight + (long) HASH_BYTES * hashes.size();
  }

  /**
   * The offset of the last record of another writer, if this registry has not accepted it yet;
   * otherwise -1.
   */
  long foreignOffset() {
    return lastForeignOffset >= acceptedTo ? lastForeignOffset : -1;
  }

  int lastLeaderEpoch() {
    return lastLeaderEpoch;
  }

  String markWriter() {
    return markWriter;
  }
}
