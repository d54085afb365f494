package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.registry.store.VersionSearch.Normalizing;
import io.tidelog.schemas.format.Compatibility;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered.Reference;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The schema in a request, which is compared with the versions of a subject. Not thread-safe. */
public final class Candidate {
  /** The size limit of one schema. Other registries and their clients can read such records. */
  public static final int MAX_CHARS = Math.min(1_000_000, Schema.MAX_CHARS);

  private static final Logger LOG = LoggerFactory.getLogger(Candidate.class);

  /** How closely a version's metadata matches the request's, the closest first. */
  private enum Match {
    /** Release 0.4 also compared the order of lists and the types of values. */
    AS_SENT,
    EQUAL,
    AGREES,
    INHERITED,
    UNSPECIFIED,
    NONE
  }

  private final View view;
  private final String subject;
  private final JsonNode request;
  private final ObjectNode config;
  private final Compatibility work = new Compatibility();
  private final Optional<Content> latest;
  private final Content given;
  private final VersionSearch search;

  /** In the request's order, which release 0.4 compares. May be null. */
  private final JsonNode sentMetadata;

  /** That of a new version, after inheritance and the subject's config. May be null. */
  private final JsonNode metadata;

  public Candidate(View view, String subject, JsonNode request, boolean normalizes) {
    view.requireNoAlias(subject);
    for (String name : List.of("schemaTagsToAdd", "schemaTagsToRemove")) {
      if (Nodes.isSet(request.path(name))) {
        throw RegistryException.unsupported("data rules and field tags (" + name + ")");
      }
    }
    this.view = view;
    this.subject = subject;
    this.request = request;
    this.config = view.config(subject, true);
    this.latest = view.live(subject).stream().reduce((older, newer) -> newer).map(Version::content);
    boolean isOnlyMetadata =
        request.path("schema").asText("").isBlank() && request.path("metadata").isObject();
    Content sent =
        isOnlyMetadata && latest.isPresent()
            ? latest.get().with(request.get("metadata"))
            : Content.of(request);
    if (sent.text().isBlank()) {
      throw RegistryException.invalidSchema("it is empty");
    }
    this.given =
        sent.with(sent.text(), sent.references().stream().map(this::pinned).toList())
            .with(Metadata.merged(sent.metadata()));
    this.sentMetadata = sent.metadata();
    Normalizing configured =
        config.path("normalize").asBoolean() ? Normalizing.BY_CONFIG : Normalizing.NONE;
    this.search =
        new VersionSearch(
            view.all(), given, normalizes ? Normalizing.BY_REQUEST : configured, work);
    this.metadata =
        Metadata.merged(
            config.get(Metadata.DEFAULT),
            given.metadata() != null
                ? given.metadata()
                : latest.map(Content::metadata).orElse(null),
            config.get(Metadata.OVERRIDE));
  }

  static void requireSize(int chars, int maxChars, String what) {
    if (chars > maxChars) {
      throw RegistryException.invalidSchema(
          "%s has %d characters, and the limit is %d".formatted(what, chars, maxChars));
    }
  }

  /** With a version number in place of "latest". */
  private Reference pinned(Reference reference) {
    requireSize(reference.name().length(), 1000, "the name of a reference");
    String name = View.subjectOf(reference.subject());
    NavigableMap<Integer, Version> versions = view.all().versionsOf(name);
    return (reference.version() < 0
            ? versions.descendingMap().values().stream().filter(version -> !version.isDeleted())
            : Stream.ofNullable(versions.get(reference.version())))
        .findFirst()
        .filter(view::isVisible)
        .map(one -> new Reference(reference.name(), name, one.number()))
        .orElseThrow(() -> missing(reference));
  }

  private static RegistryException missing(Reference reference) {
    return RegistryException.invalidSchema(
        "no schema reference found for subject \"%s\" and version %d"
            .formatted(reference.subject(), reference.version()));
  }

  /** Only references supply imports: no file is read and no address is asked. */
  static Schema parse(Subjects all, Content content, Compatibility work) {
    Schema.Type type =
        Stream.of(Schema.Type.values())
            .filter(one -> one.name().equals(content.type()))
            .findFirst()
            .orElseThrow(() ->
                RegistryException.invalidSchema(
                    "its type is %.50s, expected AVRO, PROTOBUF or JSON"
                        .formatted(content.type())));
    try {
      Map<String, String> texts = new LinkedHashMap<>();
      countParsing(work, addReferences(all, content, new HashSet<>(), texts, 0));
      all.parses.increment();
      return Schema.parse(type, content.text(), texts, name -> null);
    } catch (SchemaException e) {
      throw RegistryException.invalidSchema(e.getMessage());
    }
  }

  static void countParsing(Compatibility work, long chars) {
    try {
      work.parses(chars);
    } catch (SchemaException e) {
      throw RegistryException.invalidSchema(e.getMessage());
    }
  }

  /** Adds each reference after those that it needs. Returns the characters so far. */
  private static long addReferences(
      Subjects all,
      Content content,
      Set<String> seen,
      Map<String, String> texts,
      long charsBefore) {
    long chars = charsBefore + content.text().length();
    for (Reference reference : content.plainReferences()) {
      if (seen.add(reference.name())) {
        Version found =
            Optional.ofNullable(all.versionsOf(reference.subject()).get(reference.version()))
                .orElseThrow(() -> missing(reference));
        if (seen.size() > Schema.MAX_REFERENCES
            || chars + found.content().text().length() > Schema.MAX_CHARS) {
          throw RegistryException.invalidSchema(
              "with its references it has more than %d characters or %d schemas"
                  .formatted(Schema.MAX_CHARS, Schema.MAX_REFERENCES));
        }
        chars = addReferences(all, found.content(), seen, texts, chars);
        texts.put(reference.name(), found.content().text());
      }
    }
    return chars;
  }

  /** The version that a lookup finds. Without metadata in the request, any metadata matches. */
  public Optional<Version> find(Predicate<Version> isWanted) {
    return search.among(ranked(isWanted)).map(this::served);
  }

  /** The version that makes a registration unnecessary. Release 0.4 took any metadata here too. */
  Optional<Version> registered(Predicate<Version> isWanted) {
    List<Version> versions =
        ranked(
            isWanted.and(version ->
                !version.isDeleted()
                    && (version.isFromRelease04() || matchOf(version) != Match.UNSPECIFIED)));
    return search.sameAmong(versions);
  }

  /** Returns the version, and reports it if the client's records may name another message in it. */
  Version served(Version version) {
    Optional<String> message = search.doubtfulMessage();
    if (message.isPresent() && view.all().ambiguous.add(view.all(), version, message.get())) {
      LOG.warn(
          "Consumers may read the Protobuf message {} of subject {}, version {}, as another message. It follows a map, and with normalize=true clients disagree on its index. Turn off normalize.schemas in the producer, or declare the message before the map.",
          message.get(),
          subject,
          version.number());
    }
    return version;
  }

  /** Live versions first, then by their metadata, then the newest first. */
  private List<Version> ranked(Predicate<Version> isWanted) {
    return view.all().versionsOf(subject).descendingMap().values().stream()
        .filter(isWanted)
        .collect(Collectors.groupingBy(this::matchOf, TreeMap::new, Collectors.toList()))
        .headMap(Match.NONE)
        .values()
        .stream()
        .flatMap(List::stream)
        .sorted(Comparator.comparing(Version::isDeleted))
        .toList();
  }

  private Match matchOf(Version version) {
    JsonNode stored = version.content().metadata();
    JsonNode sent = given.metadata();
    if (given.ruleSet() != null && !given.ruleSet().equals(version.content().ruleSet())) {
      return Match.NONE;
    } else if (Objects.equals(sentMetadata, stored)) {
      return Match.AS_SENT;
    } else if (Objects.equals(sent, stored)) {
      return Match.EQUAL;
    } else if (Metadata.hasVersion(sent)
        && !Metadata.versionIn(sent).equals(Metadata.versionIn(stored))) {
      return Match.NONE;
    } else if (Metadata.agree(sent, stored)) {
      return Match.AGREES;
    } else if (Metadata.agree(metadata, stored)) {
      return Match.INHERITED;
    }
    return sent == null || sent.isEmpty() ? Match.UNSPECIFIED : Match.NONE;
  }

  /** The next version, with the id of an equal schema if there is one. */
  Version next(int number, IntSupplier newId) {
    requireKeptRules();
    boolean isNumbered =
        request.path("version").asInt() != 0
            || (Metadata.hasVersion(metadata) && !Metadata.hasVersion(given.metadata()));
    Content content =
        storable(
            search
                .printedContent()
                .with(isNumbered ? Metadata.withVersion(metadata, number) : metadata));
    Optional<Version> twin =
        twinAsSent(content).or(() -> search.twinOf(content)).filter(this::mayCopy);
    if (twin.isPresent()) {
      return twin.get().copyAs(subject, number);
    }
    int id =
        Stream.concat(view.all().withContent(subject, content), view.all().withContent(content))
            .filter(equal -> equal.guid().equals(content.guid()))
            .mapToInt(Version::id)
            .findFirst()
            .orElseGet(newId);
    return new Version(subject, number, id, content.guid(), content);
  }

  /** Release 0.4 stored metadata as it was sent, and empty metadata as none. */
  private Optional<Version> twinAsSent(Content content) {
    return sentMetadata != null && given.metadata().equals(content.metadata())
        ? search.twinOfRelease04(content.with(sentMetadata.isEmpty() ? null : sentMetadata))
        : Optional.empty();
  }

  /** A version of 0.4 is searched first, so a copy would take the requests of similar versions. */
  private boolean mayCopy(Version twin) {
    Collection<Version> own = view.all().versionsOf(subject).values();
    return !twin.isFromRelease04()
        || own.stream().anyMatch(version -> version.isFromRelease04() && version.id() == twin.id())
        || search.differsFrom(own.stream().filter(version -> !version.isFromRelease04()).toList());
  }

  private boolean dropsRules() {
    return latest.map(Content::ruleSet).isPresent() && !request.path("ruleSet").isObject();
  }

  private void requireKeptRules() {
    if (dropsRules()) {
      throw RegistryException.unsupported(
          "data rules, and a new version would silently drop those of the last one. To drop them, register it with \"ruleSet\": {}");
    }
  }

  /**
   * A version that another registry has accepted, so the rules for new schemas do not apply. If the
   * request has the GUID of its text, both stay as they are.
   */
  Version imported(int number, int id) {
    Content printed = storable(search.printedContent());
    if (!view.all().withId(id).isEmpty()) {
      return search
          .among(
              view.all().withId(id).stream()
                  .filter(version -> Metadata.agree(version.content().metadata(), given.metadata()))
                  .toList())
          .orElseThrow(() ->
              new RegistryException(
                  RegistryException.NOT_PERMITTED,
                  "Overwrite new schema with id " + id + " is not permitted."))
          .copyAs(subject, number);
    }
    String guid = request.path("guid").asText();
    return !guid.isEmpty() && Content.of(request).guids().contains(guid)
        ? new Version(subject, number, id, guid, storable(given))
        : new Version(subject, number, id, printed.guid(), printed);
  }

  private Content storable(Content content) {
    if (content.ruleSet() != null) {
      throw RegistryException.unsupported("data rules and field tags (ruleSet)");
    }
    requireSize(content.text().length(), MAX_CHARS, "it");
    requireSize(String.valueOf(content.metadata()).length(), Metadata.MAX_CHARS, "its metadata");
    if (!StandardCharsets.UTF_8.newEncoder().canEncode(content.addTo(Nodes.object()).toString())) {
      throw RegistryException.invalidSchema(
          "it has half of a surrogate pair, which UTF-8 cannot store");
    }
    for (Reference reference : content.references()) {
      Version target = view.all().versionsOf(reference.subject()).get(reference.version());
      if (target == null || target.isDeleted()) {
        throw missing(reference);
      }
    }
    return content;
  }

  /** The rules for new schemas reject none that is stored, here or in another subject. */
  private void requireValidOrStored() {
    Content content = storable(search.printedContent());
    try {
      search.printed().requireComplete();
    } catch (SchemaException e) {
      if (search.twinOf(content).isEmpty()
          && search.among(List.copyOf(view.all().versionsOf(subject).values())).isEmpty()) {
        requireNoNewViolation(e);
      }
    }
  }

  private void requireNoNewViolation(SchemaException first) {
    if (latest.isEmpty() || search.printed().type() != Schema.Type.AVRO) {
      throw RegistryException.invalidSchema(first.getMessage());
    }
    try {
      search.printed().requireComplete(parse(view.all(), latest.get(), work));
    } catch (SchemaException added) {
      throw RegistryException.invalidSchema(added.getMessage());
    } catch (RegistryException latestIsUnparsable) {
      throw RegistryException.invalidSchema(first.getMessage());
    }
  }

  private Schema parseStored(Version version) {
    try {
      return parse(view.all(), version.content(), work);
    } catch (RegistryException e) {
      countParsing(work, 0); // Throws at the limit, which says nothing about the version.
      throw new RegistryException(
          e.code(),
          "The stored version %d of '%s' cannot be parsed. To register without comparing, set the subject's compatibility level to NONE. %s"
              .formatted(version.number(), subject, e.getMessage()));
    }
  }

  /** Why the subject's level forbids it as the next version; empty if it does not. */
  public List<String> problems() {
    List<Version> live = view.live(subject);
    return problemsWith(
        view.level(subject).isTransitive() || live.isEmpty()
            ? live
            : live.subList(live.size() - 1, live.size()));
  }

  /** Those with the newest of these versions that has any. */
  public List<String> problemsWith(List<Version> earlier) {
    Unsupported.requireNoBlockingConfig(view, subject);
    if (dropsRules() && registered(version -> true).isEmpty()) {
      requireKeptRules();
    }
    requireValidOrStored();
    Schema schema = search.printed();
    Level level = view.level(subject);
    List<String> problems = new ArrayList<>();
    try {
      for (int i = earlier.size() - 1; i >= 0 && problems.isEmpty() && level != Level.NONE; i--) {
        String name = "version " + earlier.get(i).number();
        Schema old = parseStored(earlier.get(i));
        if (level.readsOld()) {
          problems.addAll(work.whyNot(schema, "the new schema", old, name));
        }
        if (level.isReadByOld()) {
          problems.addAll(work.whyNot(old, name, schema, "the new schema"));
        }
      }
    } catch (SchemaException e) {
      throw RegistryException.invalidSchema(e.getMessage());
    }
    return problems.stream().distinct().toList();
  }

  /** The changes that the checks so far have accepted, although consumers may misread data. */
  public List<String> warnings() {
    return work.warnings();
  }
}
