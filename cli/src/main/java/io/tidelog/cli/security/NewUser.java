package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.storage.text.Escape;
import java.security.GeneralSecurityException;
import java.util.List;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;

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

  static NewUser withDefaults(String name) {
    return new NewUser(name, ALL_MECHANISMS, MIN_ITERATIONS);
  }

  /** One for each mechanism, with a new salt. */
  List<ScramCredentialUpsertion> credentials(String password) {
    return mechanisms.stream().map(each -> credential(each.mechanismName(), password)).toList();
  }

  private ScramCredentialUpsertion credential(String mechanismName, String password) {
    var mechanism =
        org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
            mechanismName);
    try {
      ScramFormatter formatter = new ScramFormatter(mechanism);
      byte[] salt = formatter.secureRandomBytes();
      return new ScramCredentialUpsertion()
          .setName(name)
          .setMechanism(mechanism.type())
          .setIterations(iterations)
          .setSalt(salt)
          .setSaltedPassword(formatter.saltedPassword(password, salt, iterations));
    } catch (GeneralSecurityException e) {
      throw CommandException.failed(
          "this Java does not support " + mechanismName + ": " + e.getMessage());
    }
  }
}
