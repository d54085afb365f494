package io.tidelog.storage.journal;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.checkpoint.MetaProperties;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * Creates and removes the two files of a data directory's journal.
 *
 * <p>While they exist, {@code meta.properties} has the journal's id. That shows a missing or
 * foreign journal, and Kafka and earlier releases reject the directory.
 *
 * <p>While a file {@value #UNUSED} exists, the journal counts for nothing. So one rename begins the
 * journal, and one rename ends it, also on a full disk.
 */
@NullMarked
public record JournalFiles(Disk disk, Path directory) {
  /** What the names of all its files begin with. */
  public static final String PREFIX = "sync-journal.";

  /** What the names of the files of a damaged journal end with, after it has ended. */
  public static final String KEPT_SUFFIX = ".cut";

  static final List<String> NAMES = List.of(PREFIX + "a", PREFIX + "b");

  private static final String UNUSED = PREFIX + "unused";

  /** Whether a file of a data directory is, or was, part of a journal. */
  public static boolean isName(String name) {
    return NAMES.contains(name) || name.equals(UNUSED) || isKept(name);
  }

  public static boolean isKept(String name) {
    return name.startsWith(PREFIX) && name.endsWith(KEPT_SUFFIX);
  }

  /** The file that stands for the journal in messages. */
  public static Path firstIn(Path directory) {
    return directory.resolve(NAMES.getFirst());
  }

  /** Whether anything is left of a journal: a file, or its id in {@code meta.properties}. */
  public boolean exist() {
    return hasFile() || isUnused() || isMarked();
  }

  private boolean isMarked() {
    try {
      return markedId().isPresent();
    } catch (IOException _) {
      return false; // Whoever needs that file reports it.
    }
  }

  Path path(int file) {
    return directory.resolve(NAMES.get(file));
  }

  private Path unused() {
    return directory.resolve(UNUSED);
  }

  boolean isUnused() {
    return disk.exists(unused());
  }

  boolean hasFile() {
    return disk.exists(path(0)) || disk.exists(path(1));
  }

  /** The id that {@code meta.properties} has. */
  Optional<String> markedId() throws IOException {
    return MetaProperties.read(disk, directory).flatMap(MetaProperties::journalId);
  }

  static String text(long id) {
    return Long.toHexString(id);
  }

  /** Durably creates an empty journal. Each file gets one block. */
  void create(long id) throws IOException {
    end();
    removeIfUnused();
    createFile(unused(), id);
    createFile(path(1), id);
    mark(Optional.of(text(id)));
    rename(unused(), path(0));
  }

  private void createFile(Path path, long id) throws IOException {
    ByteBuffer block = ByteBuffer.allocate(JournalRound.BLOCK_BYTES);
    JournalRound.begin(block);
    try (DiskFile file = disk.create(path)) {
      file.write(JournalRound.finish(block, new JournalRound.Header(id, 0, 1, 0, 0)), 0);
      file.sync();
    }
    disk.syncDirectory(directory);
  }

  /** Durably ends a journal whose entries are all synced in their segments. */
  void end() throws IOException {
    if (disk.exists(path(0))) {
      disk.rename(path(0), unused());
    }
    if (isUnused()) {
      disk.syncDirectory(directory); // Also for the rename of a process that was killed.
    }
  }

  /** Durably removes a journal whose entries nobody needs, and its id if its files are gone. */
  public void remove() throws IOException {
    end();
    removeIfUnused();
    if (isMarked()) {
      mark(Optional.empty());
    }
  }

  /** Removes what a journal that has ended has left. This needs a little free space. */
  public void removeIfUnused() throws IOException {
    if (!isUnused()) {
      return;
    }
    if (disk.exists(path(1))) {
      disk.delete(path(1));
    }
    try (DiskFile file = disk.open(unused())) {
      file.truncate(0); // The next step needs free space.
    }
    mark(Optional.empty());
    disk.syncDirectory(directory);
    disk.delete(unused());
    disk.syncDirectory(directory);
  }

  /** Ends a journal that could not be replayed, and keeps its files under other names. */
  public void setAside(String suffix) throws IOException {
    for (int file = 0; file < NAMES.size(); file++) {
      if (disk.exists(path(file))) {
        rename(path(file), directory.resolve(NAMES.get(file) + suffix));
      }
    }
    disk.create(unused()).close();
    end();
  }

  private void rename(Path from, Path to) throws IOException {
    disk.rename(from, to);
    disk.syncDirectory(directory);
  }

  private void mark(Optional<String> id) throws IOException {
    Optional<MetaProperties> file = MetaProperties.read(disk, directory);
    if (file.isEmpty() && id.isPresent()) {
      throw new IOException(directory + " has no " + MetaProperties.FILE_NAME);
    }
    if (file.isPresent() && !file.get().journalId().equals(id)) {
      file.get().withJournalId(id).write(disk, directory);
    }
  }
}
