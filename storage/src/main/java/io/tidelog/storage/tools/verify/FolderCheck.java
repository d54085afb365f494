package io.tidelog.storage.tools.verify;

import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.tools.verify.TopicCatalog.TopicFacts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.regex.Pattern;

/** Checks a partition's topic id, and the files in its directory that belong to no segment. */
final class FolderCheck {
  private static final List<String> CACHES =
      List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX, SegmentFiles.TXN_INDEX);
  private static final Pattern LEFTOVER =
      Pattern.compile(".*\\.(deleted|cleaned|swap|tmp|new|part)");
  private static final Pattern CUT =
      Pattern.compile("[0-9]{20}\\.(log|log\\.[a-z]+|index|timeindex)\\.[0-9-]+\\.cut");
  private static final Pattern METADATA_NAME =
      Pattern.compile(
          "[0-9]{20}-[0-9]{10}\\.checkpoint|quorum-state|catching-up|bootstrap\\.checkpoint");

  private final PartitionContext context;
  private final FindingList findings;
  private final Set<Long> missing = new HashSet<>();

  FolderCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.findings = findings;
  }

  /**
   * Runs the checks.
   *
   * @param end the offset after the last batch
   */
  void check(long end) {
    checkTopic();
    Path folder = context.files().folder();
    checkReadable(
        StoredOptions.FILE_NAME,
        FindingKind.OPTIONS_UNREADABLE,
        () -> StoredOptions.read(context.disk(), folder));
    checkReadable(
        StoredCursors.FILE_NAME,
        FindingKind.CURSORS_UNREADABLE,
        () -> new StoredCursors(context.disk(), folder).read());
    for (String name : context.files().sizes().keySet()) {
      Path path = folder.resolve(name);
      if (LEFTOVER.matcher(name).matches() && PartitionFiles.isOwn(name) && !isKnown(name)) {
        report(FindingKind.LEFTOVER, path, "a temporary file", "no such file");
      } else if (CUT.matcher(name).matches()) {
        report(FindingKind.CUT_COPY, path, "a .cut file", "no such file");
      } else if (!isKnown(name)) {
        report(
            FindingKind.NAME_UNKNOWN,
            path,
            "an unknown name",
            "a segment, index, snapshot or checkpoint");
      } else {
        checkLogOf(name, path, end);
      }
    }
  }

  /** Parses a file. */
  @FunctionalInterface
  private interface Reading {
    void run() throws IOException;
  }

  private void checkReadable(String name, FindingKind ifCorrupt, Reading reading) {
    try {
      if (context.files().sizes().containsKey(name)) {
        reading.run();
      }
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(ifCorrupt, damage));
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(context.files().folder().resolve(name), unreadable));
    }
  }

  private boolean isKnown(String name) {
    return PartitionFiles.isStateFile(name)
        || SegmentFiles.OWN_SUFFIXES.stream()
            .anyMatch(suffix -> SegmentFiles.baseOffset(name, suffix).isPresent())
        || SegmentFiles.baseOffset(name, SegmentFiles.SNAPSHOT).isPresent()
        || (context.isMetadata() && METADATA_NAME.matcher(name).matches());
  }

  /** An index without its {@code .log} shows that a segment is missing. */
  private void checkLogOf(String name, Path path, long end) {
    NavigableSet<Long> logs = context.files().logs();
    for (String suffix : CACHES) {
      OptionalLong base = SegmentFiles.baseOffset(name, suffix);
      if (base.isEmpty() || logs.contains(base.getAsLong()) || !missing.add(base.getAsLong())) {
        continue;
      }
      Long next = logs.higher(base.getAsLong());
      boolean isOfCrash =
          context.state().stop() == Stop.RUNNING
              || context.state().mayBeTornAt(context.partition(), base.getAsLong());
      boolean isBelowStart = next != null && logs.lower(base.getAsLong()) == null;
      if (isOfCrash || isBelowStart) {
        report(FindingKind.LEFTOVER, path, "an index without its .log", "no such file");
      } else {
        findings.add(
            Finding.of(
                    FindingKind.LOG_MISSING,
                    context.files().path(base.getAsLong(), SegmentFiles.LOG),
                    0,
                    "no such file, although %s exists".formatted(name),
                    "the segment's .log")
                .about(base.getAsLong(), next == null ? end : next));
      }
    }
  }

  private void checkTopic() {
    Path file = context.files().folder().resolve(PartitionMetadata.FILE_NAME);
    Optional<TopicId> id;
    try {
      id = new PartitionMetadata(context.disk(), context.files().folder()).read();
    } catch (MalformedFileException damage) {
      findings.add(Malformed.finding(FindingKind.TOPIC_ID_UNREADABLE, damage));
      return;
    } catch (IOException unreadable) {
      findings.add(Unreadable.finding(file, unreadable));
      return;
    }
    if (id.isEmpty()) {
      reportMissingId(file);
    }
    if (context.isMetadata()) {
      isOf(TopicId.METADATA, id, file);
      return;
    }
    Optional<TopicCatalog> topics = context.state().topics();
    if (topics.isEmpty() || context.state().stop() == Stop.RUNNING) {
      return;
    }
    if (context.facts().isEmpty() && context.state().pending().contains(context.partition())) {
      return; // The next startup adopts it.
    }
    if (id.filter(topics.get()::wasDeleted).isPresent()) {
      report(
          FindingKind.LEFTOVER,
          context.files().folder(),
          "a partition of a deleted topic",
          "no such directory");
    } else if (context.facts().map(topic -> isOf(topic.id(), id, file)).orElse(true)) {
      compare(context.facts());
    }
  }

  /**
   * Kafka writes the file from version 2.8 on, and with ZooKeeper only if the protocol is as new.
   */
  private void reportMissingId(Path file) {
    if (context.state().stop() == Stop.UNKNOWN) {
      report(FindingKind.TOPIC_ID_ABSENT, file, "no such file", "a topic id");
    } else if (context.state().topics().isPresent() || !isZooKeeper()) {
      report(FindingKind.TOPIC_ID_MISSING, file, "no such file", "a topic id");
    }
  }

  private boolean isZooKeeper() {
    Path directory = context.files().folder().toAbsolutePath().normalize().getParent();
    try {
      return MetaProperties.readZooKeeperIdentity(context.disk(), directory).isPresent();
    } catch (IOException reportedByDirectoryCheck) {
      return false;
    }
  }

  /** Reports a directory that belongs to another topic. */
  private boolean isOf(TopicId expected, Optional<TopicId> found, Path file) {
    if (found.isEmpty() || found.get().equals(expected)) {
      return true;
    }
    report(
        FindingKind.TOPIC_ID_WRONG,
        file,
        "topic id " + found.get(),
        expected + " from the KRaft metadata");
    return false;
  }

  private void compare(Optional<TopicFacts> facts) {
    int partition = context.partition().partition();
    Path folder = context.files().folder();
    if (facts.filter(topic -> partition < topic.partitions()).isPresent()) {
      return;
    }
    if (context.files().areNew()) {
      report(FindingKind.LEFTOVER, folder, "a partly created partition", "no such directory");
      return;
    }
    report(
        FindingKind.TOPIC_UNKNOWN,
        folder,
        "partition " + partition,
        facts
            .map(topic ->
                "a partition below %d, the topic's partition count".formatted(topic.partitions()))
            .orElse("a topic in the KRaft metadata"));
  }

  private void report(FindingKind kind, Path path, String found, String expected) {
    findings.add(Finding.of(kind, path, 0, found, expected));
  }
}
