package io.tidelog.bench.wire;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Text that was not generated for a benchmark: the descriptions of installed Debian packages. */
final class RealText {
  private static final Path FILE = Path.of("/var/lib/dpkg/status");

  private RealText() {}

  /**
   * The start of the text.
   *
   * @throws IllegalStateException if this machine has less
   */
  static byte[] first(int sizeBytes) {
    byte[] text = new byte[0];
    if (Files.isReadable(FILE)) {
      try (InputStream in = Files.newInputStream(FILE)) {
        text = in.readNBytes(sizeBytes);
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot read " + FILE, e);
      }
    }
    if (text.length < sizeBytes) {
      throw new IllegalStateException(
          "The compressed loads need %d bytes of text from %s, but found %d. Run them on Debian or Ubuntu."
              .formatted(sizeBytes, FILE, text.length));
    }
    return text;
  }
}
