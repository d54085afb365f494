package io.tidelog.tiered.log;

import io.tidelog.storage.checkpoint.EpochEntry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/** The leader epochs of a remote segment, in the format of {@code leader-epoch-checkpoint}. */
final class EpochText {
  private EpochText() {}

  static ByteBuffer format(List<EpochEntry> epochs) {
    StringBuilder text = new StringBuilder("0\n").append(epochs.size()).append('\n');
    epochs.forEach(
        entry -> text.append(entry.epoch()).append(' ').append(entry.startOffset()).append('\n'));
    return ByteBuffer.wrap(text.toString().getBytes(StandardCharsets.US_ASCII));
  }

  /** Drops the epochs without records below an offset. */
  static List<EpochEntry> parse(ByteBuffer bytes, long end, Object name) throws IOException {
    String[] words =
        StandardCharsets.US_ASCII.decode(bytes.duplicate()).toString().strip().split("\\s+", -1);
    List<EpochEntry> epochs = new ArrayList<>();
    try {
      boolean isValid =
          words.length >= 2
              && words[0].equals("0")
              && words.length == 2 + 2L * Integer.parseInt(words[1]);
      EpochEntry last = new EpochEntry(0, 0);
      for (int i = 2; isValid && i < words.length; i += 2) {
        EpochEntry entry = new EpochEntry(Integer.parseInt(words[i]), Long.parseLong(words[i + 1]));
        isValid =
            i == 2 || (entry.epoch() > last.epoch() && entry.startOffset() >= last.startOffset());
        if (i > 2 && entry.startOffset() == last.startOffset()) {
          epochs.remove(last);
        }
        if (entry.startOffset() < end) {
          epochs.add(entry);
        }
        last = entry;
      }
      if (isValid && !epochs.isEmpty()) {
        return epochs;
      }
    } catch (IllegalArgumentException invalid) {
      // Falls through to the exception below.
    }
    throw new IOException("The leader epochs of remote segment " + name + " are corrupt");
  }
}
