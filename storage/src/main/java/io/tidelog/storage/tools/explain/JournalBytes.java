package io.tidelog.storage.tools.explain;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.Layout;
import io.tidelog.storage.journal.JournalContents;
import io.tidelog.storage.journal.JournalRound;
import io.tidelog.storage.journal.JournalRound.Batches;
import io.tidelog.storage.journal.JournalRound.Entry;
import io.tidelog.storage.tools.explain.ByteExplanation.Field;
import io.tidelog.storage.tools.explain.ByteExplanation.Meaning;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** Explains the bytes of a journal's file by round and entry. */
@NullMarked
final class JournalBytes {
  private JournalBytes() {}

  static Meaning at(DiskFile file, long position) throws IOException {
    List<Meaning> found = new ArrayList<>();
    JournalContents.forEachRound(
        file,
        (start, round) -> {
          if (start <= position && position < start + round.paddedBytes()) {
            found.add(inRound(file, start, round, position));
          }
        });
    if (!found.isEmpty()) {
      return found.getFirst();
    }
    long block = position - position % JournalRound.BLOCK_BYTES;
    return Meaning.of(
        "block at byte " + block,
        new Field("none", block, Math.min(JournalRound.BLOCK_BYTES, file.sizeBytes() - block), ""),
        "no valid round: unused, overwritten, torn or corrupt; tidelog verify says if a replay needs it");
  }

  private static Meaning inRound(DiskFile file, long start, JournalRound round, long position)
      throws IOException {
    String thing = "round %d at byte %d".formatted(round.header().sequence(), start);
    long at = start + JournalRound.HEADER.sizeBytes();
    if (position < at) {
      Layout.Field field = JournalRound.HEADER.at((int) (position - start));
      ByteBuffer header = ByteBuffer.allocate(JournalRound.HEADER.sizeBytes());
      file.read(header, start);
      long number = field.valueIn(header, 0);
      String value =
          switch (field.name()) {
            case "magic", "crc" -> "0x%08x".formatted((int) number);
            case "journalId" -> Long.toHexString(number);
            default -> Long.toString(number);
          };
      return Meaning.of(
          thing, new Field(field.name(), start + field.at(), field.size(), value), "");
    }
    for (Entry entry : round.entries()) {
      if (position < at + entry.sizeBytes()) {
        String does =
            entry instanceof Batches(var place, int segmentPosition, ByteBuffer bytes)
                ? "%d bytes of batches for byte %d of segment %d"
                    .formatted(bytes.limit(), segmentPosition, place.baseOffset())
                : "voids the earlier entries of this partition";
        return Meaning.of(
            thing, new Field("entry", at, entry.sizeBytes(), entry.partition().toString()), does);
      }
      at += entry.sizeBytes();
    }
    return Meaning.of(thing, new Field("padding", at, start + round.paddedBytes() - at, "0"), "");
  }
}
