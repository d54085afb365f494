package io.tidelog.bench.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/** A temporary folder. */
public final class Scratch implements AutoCloseable {
  private final Path folder;

  /** Makes one. */
  public Scratch() throws IOException {
    this.folder = Files.createTempDirectory("tidelog-bench");
  }

  /** A folder in it. */
  public Path folder(String name) throws IOException {
    return Files.createDirectories(folder.resolve(name));
  }

  /** A folder in it that no other call returns. */
  public Path newFolder() throws IOException {
    return Files.createTempDirectory(folder, "sample");
  }

  /**
   * Frees the space of a folder's files, but keeps them. Ext4 without a journal skips recently
   * deleted inodes one by one, which would slow a later sample that creates thousands of files.
   */
  public static void truncateFiles(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        Files.write(file, new byte[0]);
      }
    }
  }

  @Override
  public void close() throws IOException {
    delete(folder);
  }

  /** Deletes a folder with all that is in it. */
  public static void delete(Path folder) throws IOException {
    try (Stream<Path> all = Files.walk(folder)) {
      all.sorted(Comparator.reverseOrder())
          .forEach(path -> {
            try {
              Files.deleteIfExists(path);
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
          });
    }
  }
}
