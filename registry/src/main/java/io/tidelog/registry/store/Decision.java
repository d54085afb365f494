package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The response to a change, and the records that carry it out. It changes nothing. */
final class Decision {
  static final List<String> MODES = List.of("READWRITE", "READONLY", "READONLY_OVERRIDE", "IMPORT");

  /** Earlier releases left any number of deleted copies, and a decision must fit in one batch. */
  private static final int MAX_REMOVED_COPIES = 100;

  /** A null value deletes the key. */
  final List<Map.Entry<String, JsonNode>> records = new ArrayList<>();

  final JsonNode response;

  /** The highest id that may have been given, with this decision. */
  long lastId;

  private final SchemaHeap heap;
  private final View view;
  private final Change change;
  private final String subject;

  /**
   * @throws RegistryException if the change is rejected
   */
  Decision(View view, Change change, long lastId, SchemaHeap heap) {
    this.heap = heap;
    this.view = view;
    this.change = change;
    this.subject = change.subject();
    this.lastId = lastId;
    this.response =
        switch (change.kind()) {
          case REGISTER -> register();
          case DELETE -> change.version() == 0 ? deleteSubject() : deleteVersion();
          case CONFIG -> change.body() == null ? reset(Key.CONFIG) : setConfig();
          case MODE -> change.body() == null ? reset(Key.MODE) : setMode();
        };
  }

  private void write(Key key, JsonNode value) {
    view.all()
        .spellingsOf(key)
        .forEach(other -> records.add(new AbstractMap.SimpleEntry<>(other, null)));
    records.add(new AbstractMap.SimpleEntry<>(key.text(), value));
  }

  private static RegistryException notPermitted(String why) {
    return new RegistryException(RegistryException.NOT_PERMITTED, why);
  }

  private void requireWritable() {
    if (view.mode(subject, true).startsWith("READONLY")) {
      throw notPermitted(
          (subject.isEmpty() ? "The registry" : "Subject " + subject) + " is in read-only mode");
    }
  }

  private void requireSpace(long weight) {
    Optional<String> why = heap.reject(weight);
    if (why.isPresent()) {
      throw notPermitted(why.get());
    }
  }

  private JsonNode register() {
    Candidate candidate = new Candidate(view, subject, change.body(), change.flag());
    int id = change.body().path("id").asInt();
    int number = change.body().path("version").asInt();
    Optional<Version> same =
        candidate.registered(
            one -> (id <= 0 || id == one.id()) && (number <= 0 || number == one.number()));
    if (same.isPresent()) {
      return candidate.served(same.get()).toJson();
    }
    requireWritable();
    boolean imports = view.mode(subject, true).equals("IMPORT");
    if (imports != (id > 0)) {
      throw notPermitted(
          "Subject "
              + subject
              + (imports
                  ? " is in import mode, where a schema needs an id"
                  : " is not in import mode"));
    }
    int nextNumber = view.all().lastVersionOf(subject) + 1;
    Version replaced = view.all().versionsOf(subject).get(number);
    boolean isTaken = replaced != null && !(replaced.isDeleted() && replaced.id() == id);
    if (nextNumber < 0 || (number > 0 && (imports ? isTaken : number != nextNumber))) {
      throw imports
          ? notPermitted("Version " + number + " of subject " + subject + " exists")
          : RegistryException.invalidSchema(
              "its version is not one more than the previous version");
    }
    if (!imports) {
      requireCompatible(candidate);
    }
    Version version =
        imports
            ? candidate.imported(number > 0 ? number : nextNumber, id)
            : candidate.next(nextNumber, this::newId);
    requireSpace(version.content().weight());
    lastId = Math.max(lastId, version.id());
    write(Key.of(version), version.toValue());
    removeDeletedCopies(version);
    return candidate.served(version).toJson();
  }

  /**
   * As Confluent does. No record loses its schema: the new version is written first and has the
   * same id, content and GUID, and a version that a reference names stays.
   */
  private void removeDeletedCopies(Version added) {
    view.all()
        .withContent(subject, added.content())
        .filter(old -> old.isDeleted() && old.number() < added.number())
        .filter(old -> old.id() == added.id() && old.guid().equals(added.guid()))
        .filter(old -> view.all().referrersOf(old).isEmpty())
        .limit(MAX_REMOVED_COPIES)
        .forEach(old -> write(Key.of(old), null));
  }

  private int newId() {
    if (lastId >= Integer.MAX_VALUE) {
      throw notPermitted("All schema ids are used");
    }
    return (int) lastId + 1;
  }

  private void requireCompatible(Candidate candidate) {
    List<String> problems = candidate.problems();
    if (!problems.isEmpty()) {
      throw new RegistryException(
          RegistryException.INCOMPATIBLE,
          "Schema being registered is incompatible with an earlier schema for subject \"%s\", details: [%s; the compatibility level is %s]"
              .formatted(subject, String.join("; ", problems), view.level(subject)));
    }
  }

  private JsonNode deleteSubject() {
    List<Version> all = view.versions(subject, true);
    List<Version> live = view.live(subject);
    if (change.flag() != live.isEmpty()) {
      throw change.flag()
          ? new RegistryException(
              RegistryException.SUBJECT_NOT_DELETED,
              "Subject '" + subject + "' was not deleted first before being permanently deleted")
          : new RegistryException(
              RegistryException.SUBJECT_DELETED,
              "Subject '"
                  + subject
                  + "' was soft deleted. Set permanent=true to delete permanently");
    }
    requireWritable();
    List<Version> deleted = change.flag() ? all : live;
    deleted.forEach(version -> requireUnreferenced(version, true));
    if (change.flag()) {
      all.forEach(version -> write(Key.of(version), null));
    } else {
      write(
          new Key(Key.DELETE_SUBJECT, subject, 0),
          Nodes.object()
              .put("subject", subject)
              .put("version", live.get(live.size() - 1).number()));
    }
    for (String type : change.flag() ? List.of(Key.MODE, Key.CONFIG) : List.of(Key.MODE)) {
      if (!view.all().setting(type, subject).isMissingNode()) {
        write(new Key(type, subject, 0), null);
      }
    }
    return Nodes.of(deleted.stream().map(Version::number).toList());
  }

  private JsonNode deleteVersion() {
    Version version = view.version(subject, change.version(), true);
    if (change.flag() != version.isDeleted()) {
      String name = "Subject '" + subject + "' Version " + version.number();
      throw change.flag()
          ? new RegistryException(
              RegistryException.VERSION_NOT_DELETED,
              name + " was not deleted first before being permanently deleted")
          : new RegistryException(
              RegistryException.VERSION_DELETED,
              name + " was soft deleted. Set permanent=true to delete permanently");
    }
    requireWritable();
    requireUnreferenced(version, false);
    write(Key.of(version), change.flag() ? null : version.deleted().toValue());
    return Nodes.of(version.number());
  }

  /** A soft-deleted version still decodes records, so it needs its references to exist. */
  private void requireUnreferenced(Version version, boolean withSubject) {
    List<Integer> ids =
        view.all().referrersOf(version).stream()
            .filter(one ->
                (change.flag() || !one.isDeleted())
                    && !(withSubject && one.subject().equals(subject)))
            .map(Version::id)
            .distinct()
            .limit(10)
            .toList();
    if (!ids.isEmpty()) {
      throw new RegistryException(
          RegistryException.REFERENCED,
          "One or more references exist to the schema {subject=%s,version=%d}, from the ids %s."
              .formatted(subject, version.number(), ids));
    }
  }

  private JsonNode setConfig() {
    JsonNode old = view.all().setting(Key.CONFIG, subject);
    ObjectNode config =
        old.isObject()
            ? (ObjectNode) old.deepCopy()
            : Nodes.object().put("subject", subject.isEmpty() ? null : subject);
    ObjectNode accepted = Nodes.object();
    for (Map.Entry<String, JsonNode> field : change.body().properties()) {
      JsonNode value = field.getValue();
      if (field.getKey().matches("compatibility(Level)?") && !value.isNull()) {
        config.put("compatibilityLevel", Level.of(value.asText()).name());
        accepted.set("compatibility", config.get("compatibilityLevel"));
      } else if (field.getKey().equals("normalize") && value.isBoolean()) {
        config.set("normalize", value);
        accepted.set("normalize", value);
      } else if (List.of(Metadata.DEFAULT, Metadata.OVERRIDE).contains(field.getKey())
          && Nodes.isSet(value)
          && value.isObject()) {
        Candidate.requireSize(value.toString().length(), Metadata.MAX_CHARS, field.getKey());
        config.set(field.getKey(), Metadata.merged(value));
        accepted.set(field.getKey(), config.get(field.getKey()));
      } else if (Nodes.isSet(value) && !value.asText().equals("false")) {
        throw RegistryException.unsupported("the config %.100s".formatted(field.getKey()));
      }
    }
    if (accepted.isEmpty()) {
      throw new RegistryException(
          RegistryException.INVALID_LEVEL,
          "Invalid compatibility level. The request has no \"compatibility\".");
    }
    requireWritable();
    requireSpace(Subjects.VERSION_BYTES + Metadata.weightIn(config));
    if (!config.equals(old)) {
      write(new Key(Key.CONFIG, subject, 0), config);
    }
    return accepted;
  }

  private JsonNode setMode() {
    String mode = change.body().path("mode").asText().toUpperCase(Locale.ROOT);
    if (!MODES.contains(mode)) {
      throw new RegistryException(
          RegistryException.INVALID_MODE, "Invalid mode. Valid values are " + MODES);
    }
    if (mode.equals("IMPORT")
        && !change.flag()
        && !view.mode(subject, true).equals(mode)
        && (subject.isEmpty() ? view.all().names().stream() : Stream.of(subject))
            .anyMatch(name -> !view.live(name).isEmpty())) {
      throw notPermitted("Cannot import since found existing subjects");
    }
    requireSpace(Subjects.VERSION_BYTES);
    write(
        new Key(Key.MODE, subject, 0),
        Nodes.object().put("subject", subject.isEmpty() ? null : subject).put("mode", mode));
    return Nodes.object().put("mode", mode);
  }

  /** Responds with what applied before. */
  private JsonNode reset(String type) {
    boolean isStored = !view.all().setting(type, subject).isMissingNode();
    if (!isStored && !subject.isEmpty()) {
      throw RegistryException.noSubject(subject);
    } else if (type.equals(Key.CONFIG)) {
      requireWritable();
    }
    if (isStored) {
      write(new Key(type, subject, 0), null);
    }
    return type.equals(Key.CONFIG)
        ? view.config(subject, false)
        : Nodes.object().put("mode", view.mode(subject, false));
  }
}
