package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.TextFile;
import java.io.BufferedInputStream;
import java.io.Console;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import picocli.CommandLine.Option;

/** Gets a password from a prompt, standard input, a file or an option. No message quotes it. */
final class PasswordOptions {
  private static final int MAX_BYTES = 4096;

  @Option(
      names = "--password-file",
      paramLabel = "FILE",
      description = "Read the password from this file; - is standard input.")
  private String file;

  @Option(
      names = "--password",
      paramLabel = "TEXT",
      description = "The password. Other users of this machine can see it in the process list.")
  private String password;

  boolean isGiven() {
    return file != null || password != null;
  }

  String read(Streams streams, String user) {
    if (file != null && password != null) {
      throw CommandException.usage("expected either --password or --password-file, not both");
    }
    if (password != null) {
      return checked("--password", password);
    }
    if (file == null && streams.in() instanceof FileInputStream && hasTerminal()) {
      return checked("the password", prompt(System.console(), user));
    }
    boolean isStandardInput = file == null || file.equals("-");
    String source = isStandardInput ? "standard input" : "password file " + file;
    try {
      if (isStandardInput) {
        // On some JDKs FileInputStream.readNBytes seeks, which fails on a pipe.
        return read(source, new BufferedInputStream(streams.in()));
      }
      try (InputStream in = Files.newInputStream(Path.of(file))) {
        return read(source, in);
      }
    } catch (NoSuchFileException e) {
      throw CommandException.unreachable(source + " does not exist");
    } catch (AccessDeniedException e) {
      throw CommandException.unreachable(source + " cannot be read: permission denied");
    } catch (IOException e) {
      throw CommandException.unreachable(source + " cannot be read: " + e.getMessage());
    }
  }

  /** The line ending and the byte order mark that an editor adds are not part of the password. */
  private static String read(String source, InputStream in) throws IOException {
    try {
      return checked(source, TextFile.read(in, MAX_BYTES).replaceFirst("[\r\n]+\\z", ""));
    } catch (TextFile.InvalidTextException e) {
      throw CommandException.usage(source + " " + e.getMessage());
    }
  }

  private static String checked(String source, String password) {
    if (password.isEmpty()) {
      throw CommandException.usage(source + " is empty, expected a password");
    }
    if (password.chars().anyMatch(Character::isISOControl)) {
      throw CommandException.usage(
          source + " has several lines or a control character, expected one line of text");
    }
    return password;
  }

  private static String prompt(Console console, String user) {
    char[] first = console.readPassword("Password for %s: ", user);
    if (first == null) {
      return "";
    }
    if (!Arrays.equals(first, console.readPassword("Repeat the password: "))) {
      throw CommandException.usage("the two passwords differ; nothing was changed");
    }
    return new String(first);
  }

  @SuppressWarnings("SystemConsoleNull") // Java 25 returns null again.
  private static boolean hasTerminal() {
    Console console = System.console();
    return console != null && console.isTerminal();
  }
}
