package io.tidelog.registry.store;

import io.tidelog.schemas.format.Compatibility;
import io.tidelog.schemas.format.Schema;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered.Reference;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Finds the text and references of a request among stored versions. Not thread-safe. Invariants:
 *
 * <ol>
 *   <li>A stored text finds its version, even if it is invalid or cannot be parsed.
 *   <li>The versions that release 0.4 stored are searched first, and by its rules, because it gave
 *       two ids to some texts that now print alike. Its rules apply to other versions only beside
 *       one of its brokers.
 *   <li>A stored schema is parsed at most once for each kind of key, and never at startup.
 * </ol>
 *
 * <p>A version is from 0.4 if its record has Tidelog's header and the GUID that 0.4 computes. New
 * versions omit a GUID on which both releases agree, so do not store every GUID again. This needs
 * no new field that another registry might reject, and it survives compaction. Metadata is compared
 * first as it was sent, because 0.4 gave two ids to lists in different orders, and to {@code 1} and
 * {@code "1"}.
 */
final class VersionSearch {
  /** Who asks for normalizing. Only a client that asks can expect message indexes to shift. */
  enum Normalizing {
    NONE,
    BY_CONFIG,
    BY_REQUEST
  }

  private final Subjects all;
  private final Content given;
  private final Normalizing normalizing;
  private final boolean isNormalized;
  private final Compatibility work;
  private @Nullable Schema sent;
  private @Nullable Schema printed;

  VersionSearch(Subjects all, Content given, Normalizing normalizing, Compatibility work) {
    this.all = all;
    this.given = given;
    this.normalizing = normalizing;
    this.isNormalized = normalizing != Normalizing.NONE;
    this.work = work;
  }

  private Schema sent() {
    if (sent == null) {
      Candidate.requireSize(given.text().length(), Candidate.MAX_CHARS, "it");
      sent = Candidate.parse(all, given, work);
    }
    return sent;
  }

  /** The schema as it would be stored and served. */
  Schema printed() {
    if (printed == null) {
      try {
        String text =
            normalizing == Normalizing.BY_CONFIG
                ? sent().normalizedInPlace()
                : sent().canonical(isNormalized);
        printed = Candidate.parse(all, given.with(text, given.references()), work);
      } catch (SchemaException e) {
        throw RegistryException.invalidSchema(e.getMessage());
      }
    }
    return printed;
  }

  Content printedContent() {
    return given.with(printed().text(), ordered(given, Reference::subject));
  }

  /** After a search, a message whose index depends on whether the client counts map entries. */
  Optional<String> doubtfulMessage() {
    return normalizing == Normalizing.BY_REQUEST && sent != null
        ? sent.shiftedMessage()
        : Optional.empty();
  }

  private Optional<Content> contentOfRelease04() {
    return keyOf(sent(), isNormalized ? Schema.Key.NORMALIZED_0_4 : Schema.Key.PRINTED_0_4)
        .map(text -> given.with(text, ordered(given, Reference::name)));
  }

  private List<Reference> ordered(Content content, Function<Reference, String> order) {
    return isNormalized
        ? content.plainReferences().stream().sorted(Comparator.comparing(order)).toList()
        : content.plainReferences();
  }

  /** The closest match. Of equally close versions, the first in the list. */
  Optional<Version> among(List<Version> versions) {
    return among(versions, key -> true);
  }

  /** For a registration, where a reordered .proto or JSON text is new unless it is normalized. */
  Optional<Version> sameAmong(List<Version> versions) {
    return among(
        versions,
        key -> key != Schema.Key.EQUIVALENT || isNormalized || sent().type() == Schema.Type.AVRO);
  }

  private Optional<Version> among(List<Version> versions, Predicate<Schema.Key> keys) {
    List<Version> ofType = ofType(versions);
    try {
      return byRulesOfRelease04(ofType.stream().filter(Version::isFromRelease04).toList())
          .or(() -> isNormalized ? Optional.empty() : exactly(ofType, given))
          .or(() -> exactly(ofType, printedContent()))
          .or(() -> equivalent(ofType, keys));
    } catch (RegistryException invalid) {
      return Optional.of(exactly(ofType, given).orElseThrow(() -> invalid));
    }
  }

  /** A version of any subject whose id a new version with this content shares. */
  Optional<Version> twinOf(Content content) {
    return twinOfRelease04(content).or(() -> all.withContent(content).findFirst());
  }

  Optional<Version> twinOfRelease04(Content content) {
    return contentOfRelease04()
        .flatMap(old ->
            equivalent(
                all.withContent(content.with(old.text(), old.references()))
                    .filter(Version::isFromRelease04)
                    .limit(1)
                    .toList(),
                key -> true));
  }

  /** Whether even the loosest keys, old and new, show it to be none of these versions. */
  boolean differsFrom(List<Version> versions) {
    try {
      return withKey(ofType(versions), printed(), Schema.Key.EQUIVALENT)
          .or(() -> withKey(ofType(versions), sent(), Schema.Key.DESCRIPTOR_0_4))
          .isEmpty();
    } catch (RegistryException atLimitOnWork) {
      return false;
    }
  }

  /** The version that release 0.4 would find. */
  private Optional<Version> byRulesOfRelease04(List<Version> candidates) {
    List<Version> versions = ofType(candidates);
    if (versions.isEmpty()) {
      return Optional.empty();
    }
    Schema.Key key = sent().keyOfRelease04(isNormalized);
    List<Version> similar =
        those(
            versions,
            stored ->
                key == Schema.Key.DESCRIPTOR_0_4
                    ? hasReferences(stored)
                    : ordered(stored, Reference::name).equals(ordered(given, Reference::name)));
    return contentOfRelease04()
        .flatMap(
            old -> those(similar, stored -> stored.text().equals(old.text())).stream().findFirst())
        .or(() -> withKey(similar, sent(), key));
  }

  private static Optional<Version> exactly(List<Version> versions, Content wanted) {
    return those(
            versions,
            stored ->
                stored.text().equals(wanted.text())
                    && stored.plainReferences().equals(wanted.references()))
        .stream()
        .findFirst();
  }

  private Optional<Version> equivalent(List<Version> versions, Predicate<Schema.Key> keys) {
    boolean isWrittenOut = sent().type() == Schema.Type.AVRO && given.references().isEmpty();
    List<Version> similar = those(versions, stored -> isWrittenOut || hasReferences(stored));
    return sent().lookupKeys(isNormalized).stream()
        .filter(keys)
        .flatMap(key -> withKey(similar, printed(), key).stream())
        .findFirst();
  }

  private List<Version> ofType(List<Version> versions) {
    return those(versions, stored -> stored.type().equals(given.type()));
  }

  private boolean hasReferences(Content stored) {
    return Set.copyOf(stored.plainReferences()).equals(Set.copyOf(given.references()));
  }

  private static List<Version> those(List<Version> versions, Predicate<Content> isWanted) {
    return versions.stream().filter(version -> isWanted.test(version.content())).toList();
  }

  private Optional<Version> withKey(List<Version> versions, Schema wanted, Schema.Key key) {
    Optional<String> hash =
        versions.isEmpty() ? Optional.empty() : keyOf(wanted, key).map(VersionSearch::hashOf);
    return versions.stream()
        .filter(version -> hash.isPresent() && hash.equals(storedHash(version.content(), key)))
        .findFirst();
  }

  /** A request that reaches the limit on work leaves its hashes, so that the next gets further. */
  private Optional<String> storedHash(Content stored, Schema.Key key) {
    return all.hashes.computeIfAbsent(
        new Subjects.Hashed(stored, key),
        absent -> {
          try {
            return keyOf(Candidate.parse(all, stored, work), key).map(VersionSearch::hashOf);
          } catch (RegistryException invalidOrAtLimit) {
            Candidate.countParsing(
                work, 0); // Throws at the limit, which says nothing about the schema.
            return Optional.empty();
          }
        });
  }

  private static Optional<String> keyOf(Schema schema, Schema.Key key) {
    try {
      return Optional.of(schema.key(key));
    } catch (SchemaException hasNone) {
      return Optional.empty();
    }
  }

  private static String hashOf(String text) {
    try {
      return Base64.getEncoder()
          .encodeToString(
              MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JDK has SHA-256", e);
    }
  }
}
