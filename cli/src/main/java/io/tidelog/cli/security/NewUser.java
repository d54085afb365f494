package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.text.Escape;
import java.util.List;
import org.apache.kafka.clients.admin.ScramMechanism;

/** A SCRAM user to add. The constructor validates it, before anybody types a password. */
record NewUser(String name, List<ScramMechanism> mechanisms, int iterations) {
  static final List<ScramMechanism> ALL_MECHANISMS =
      List.of(ScramMechanism.SCRAM_SHA_256, ScramMechanism.SCRAM_SHA_512);
  static final int MIN_ITERATIONS = 4096;
  private static final int MAX_ITERATIONS = 16_384;
  private static final int MAX_NAME_CHARS = 1024;

  NewUser {
    if (name.isBlank() || name.length() > MAX_NAME_CHARS || !Escape.of(name).equals(name)) {
      throw CommandException.usage(
          "the user name is invalid, expected 1 to 1024 characters without control characters");
    }
    if (name.startsWith("User:")) {
      throw CommandException.usage(name + " is a principal, expected the name without User:");
    }
    if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
      throw CommandException.usage(
          "--iterations is %d, expected %d to %d"
              .formatted(iterations, MIN_ITERATIONS, MAX_ITERATIONS));
    }
  }
}
