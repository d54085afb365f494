package io.tidelog.storage.tools.explain;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;

/**
 * What one byte of a file means. Every byte of every kind of file has an explanation, even in a
 * corrupt file.
 *
 * @param file the file
 * @param position the byte's position, from 0
 * @param octet its value, 0 to 255
 * @param kind the kind of file, by its name
 * @param thing the batch, entry or line that contains the byte, and its location
 * @param field the field that contains the byte
 * @param summary a summary of that batch, entry or line; empty if there is nothing to add
 * @param damage what is wrong with it, if anything
 */
public record ByteExplanation(
    Path file,
    long position,
    int octet,
    FileKind kind,
    String thing,
    Field field,
    String summary,
    Optional<String> damage) {

  /**
   * A field.
   *
   * @param name its name in the format's table
   * @param at its start position in the file
   * @param sizeBytes its size
   * @param value its value, as readable text
   */
  public record Field(String name, long at, long sizeBytes, String value) {}

  /** The part of an explanation that depends on the file's format. */
  record Meaning(String thing, Field field, String summary, Optional<String> damage) {
    static Meaning of(String thing, Field field, String summary) {
      return new Meaning(thing, field, summary, Optional.empty());
    }

    Meaning damaged(String what) {
      return new Meaning(thing, field, summary, Optional.of(what));
    }
  }

  /**
   * Explains a byte.
   *
   * @throws IndexOutOfBoundsException if the file has no such byte
   * @throws IOException if the file cannot be read
   */
  public static ByteExplanation of(Disk disk, Path file, long position) throws IOException {
    try (DiskFile opened = disk.openReadOnly(file)) {
      if (position < 0 || position >= opened.sizeBytes()) {
        throw new IndexOutOfBoundsException(
            "position %d is outside %s, which has %d bytes"
                .formatted(position, file, opened.sizeBytes()));
      }
      ByteBuffer octet = ByteBuffer.allocate(1);
      opened.read(octet, position);
      FileKind kind = FileKind.of(file);
      Meaning meaning = meaning(kind, opened, position);
      return new ByteExplanation(
          file,
          position,
          Byte.toUnsignedInt(octet.get(0)),
          kind,
          meaning.thing,
          meaning.field,
          meaning.summary,
          meaning.damage);
    }
  }

  private static Meaning meaning(FileKind kind, DiskFile file, long position) throws IOException {
    return switch (kind) {
      case LOG, METADATA_SNAPSHOT -> LogBytes.at(file, (int) position);
      case OFFSET_INDEX, TIME_INDEX, TXN_INDEX, PRODUCER_SNAPSHOT ->
          EntryBytes.at(file, kind, position);
      case JOURNAL -> JournalBytes.at(file, position);
      default -> TextBytes.at(file, kind, position);
    };
  }
}
