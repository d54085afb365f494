package io.tidelog.cli;

import io.tidelog.cli.terminal.CommandException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/**
 * The JVM puts U+FFFD for the bytes of an argument that it cannot decode, which would merge keys.
 */
@NullMarked
final class Arguments {
  private Arguments() {}

  /** Throws if the JVM has changed one of this process's arguments. */
  static void requireAsTyped(String[] args) {
    for (int i = 0; i < args.length; i++) {
      if (args[i].indexOf('\uFFFD') >= 0) {
        String encoding = System.getProperty("sun.jnu.encoding");
        if (isCommandLineValid(Charset.forName(encoding))) {
          return;
        }
        throw CommandException.usage(
            "argument %d is not valid text in the locale's encoding, %s; set LC_ALL to an installed locale with the encoding of your terminal"
                .formatted(i + 1, encoding));
      }
    }
  }

  /** Whether the user has really typed U+FFFD. Only Linux shows the original bytes. */
  private static boolean isCommandLineValid(Charset encoding) {
    try {
      encoding
          .newDecoder()
          .decode(ByteBuffer.wrap(Files.readAllBytes(Path.of("/proc/self/cmdline"))));
      return true;
    } catch (IOException _) {
      return false;
    }
  }
}
