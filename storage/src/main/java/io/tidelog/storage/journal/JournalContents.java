package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.BLOCK_BYTES;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.JournalRound.Batches;
import io.tidelog.storage.journal.JournalRound.Entry;
import io.tidelog.storage.journal.JournalRound.Header;
import io.tidelog.storage.journal.JournalRound.Voiding;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.NullMarked;

/**
 * Reads the journal of a directory that no broker is using. It changes nothing.
 *
 * <p>The valid round with the highest sequence says which rounds a replay needs. A later one was
 * torn, and so never acknowledged. If a needed round is invalid, the journal is damaged. None of
 * its entries counts then, because the lost round may have voided them.
 */
@NullMarked
public final class JournalContents {
  private final JournalFiles files;
  private final NavigableMap<Long, Located> rounds = new TreeMap<>();
  private final Map<TopicPartition, Long> voidedIn = new HashMap<>();
  private Optional<String> damage = Optional.empty();

  private record Located(int file, long position, Header header) {}

  /** Gets the rounds of a file. */
  @FunctionalInterface
  public interface RoundVisitor {
    void visit(long position, JournalRound round) throws IOException;
  }

  @FunctionalInterface
  interface BatchesVisitor {
    void visit(Batches batches) throws IOException;
  }

  private JournalContents(JournalFiles files) {
    this.files = files;
  }

  /** Empty if the directory has no journal, and should have none. */
  public static Optional<JournalContents> read(JournalFiles files) throws IOException {
    if (files.isUnused() || !files.exist()) {
      return Optional.empty();
    }
    Optional<String> id = files.markedId();
    JournalContents contents = new JournalContents(files);
    contents.damage =
        id.isPresent()
            ? contents.scan(id.get())
            : Optional.of("meta.properties does not name the journal in " + files.directory());
    if (contents.damage.isPresent()) {
      contents.rounds.clear();
    }
    return Optional.of(contents);
  }

  /** What is wrong, if the journal is corrupt, missing or foreign. */
  public Optional<String> damage() {
    return damage;
  }

  private Optional<String> scan(String id) throws IOException {
    for (int file = 0; file < JournalFiles.NAMES.size(); file++) {
      Optional<String> wrong = scanFile(file, id);
      if (wrong.isPresent()) {
        return wrong;
      }
    }
    Header newest = rounds.lastEntry().getValue().header;
    int[] durableBytes = {newest.bytesOfA(), newest.bytesOfB()};
    for (int file = 0; file < durableBytes.length; file++) {
      if (files.disk().sizeBytes(files.path(file)) < durableBytes[file]) {
        return Optional.of(files.path(file) + " has been truncated");
      }
    }
    rounds.headMap(newest.oldest()).clear();
    long missing = newest.sequence() - newest.oldest() + 1 - rounds.size();
    return missing == 0
        ? Optional.empty()
        : Optional.of(
            "the journal in %s has %d corrupt rounds".formatted(files.directory(), missing));
  }

  private Optional<String> scanFile(int file, String id) throws IOException {
    Path path = files.path(file);
    if (!files.disk().exists(path)) {
      return Optional.of(path + " is missing");
    }
    try (DiskFile opened = files.disk().openReadOnly(path)) {
      if (roundAt(opened, 0).filter(first -> belongs(first, id)).isEmpty()) {
        return Optional.of(path + " is corrupt, or belongs to another journal");
      }
      forEachRound(
          opened,
          (position, round) -> {
            if (belongs(round, id)) {
              add(new Located(file, position, round.header()), round);
            }
          });
    }
    return Optional.empty();
  }

  private static boolean belongs(JournalRound round, String id) {
    return JournalFiles.text(round.header().journalId()).equals(id);
  }

  private void add(Located located, JournalRound round) {
    rounds.put(located.header.sequence(), located);
    for (Entry entry : round.entries()) {
      if (entry instanceof Voiding(TopicPartition partition)) {
        voidedIn.merge(partition, located.header.sequence(), Math::max);
      }
    }
  }

  /** Visits the valid rounds of a file by position, also those that earlier laps have left. */
  public static void forEachRound(DiskFile file, RoundVisitor visitor) throws IOException {
    long sizeBytes = file.sizeBytes();
    long position = 0;
    while (position < sizeBytes) {
      ByteBuffer bytes = claimedAt(file, position);
      Optional<JournalRound> round = JournalRound.parse(bytes);
      if (round.isPresent()) {
        visitor.visit(position, round.get());
      }
      position += round.isPresent() ? JournalRound.padded(bytes.limit()) : BLOCK_BYTES;
    }
  }

  private static Optional<JournalRound> roundAt(DiskFile file, long position) throws IOException {
    return JournalRound.parse(claimedAt(file, position));
  }

  private static ByteBuffer claimedAt(DiskFile file, long position) throws IOException {
    ByteBuffer header = ByteBuffer.allocate(JournalRound.HEADER_BYTES);
    file.read(header, position);
    ByteBuffer bytes = ByteBuffer.allocate(JournalRound.lengthIn(header.flip()));
    if (bytes.hasRemaining()) {
      file.read(bytes, position);
    }
    return bytes.flip();
  }

  /** Visits the entries that a replay needs, in the order in which they were written. */
  void forEachEntry(BatchesVisitor visitor) throws IOException {
    if (rounds.isEmpty()) {
      return;
    }
    try (DiskFile a = files.disk().openReadOnly(files.path(0));
        DiskFile b = files.disk().openReadOnly(files.path(1))) {
      for (Located located : rounds.values()) {
        JournalRound round =
            roundAt(located.file == 0 ? a : b, located.position)
                .filter(again -> again.header().equals(located.header))
                .orElseThrow(
                    () -> new IOException(files.path(located.file) + " changed while it was read"));
        for (Entry entry : round.entries()) {
          if (entry instanceof Batches batches
              && voidedIn.getOrDefault(batches.partition(), 0L) < located.header.sequence()) {
            visitor.visit(batches);
          }
        }
      }
    }
  }
}
