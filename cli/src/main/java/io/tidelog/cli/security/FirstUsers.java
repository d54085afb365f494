package io.tidelog.cli.security;

import io.tidelog.controller.CredentialAlteration;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.OperatingSystem;
import io.tidelog.metadata.BootstrapFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Map;

/** The SCRAM users with which a new node or cluster begins. */
public final class FirstUsers {
  private FirstUsers() {}

  /**
   * Changes nothing if the directory has metadata, whose users may have been changed since.
   *
   * @param directory the one that will hold the metadata log
   */
  public static void add(Path directory, Map<String, String> passwords, InstantSource clock)
      throws IOException {
    BootstrapFile file = new BootstrapFile(new NioDisk(), directory);
    if (file.isStillRead()) {
      Path written =
          file.addUsers(
              passwords.entrySet().stream()
                  .flatMap(
                      user ->
                          NewUser.withDefaults(user.getKey()).credentials(user.getValue()).stream())
                  .map(CredentialAlteration::recordOf)
                  .toList(),
              clock);
      OperatingSystem.makePrivate(written);
    }
  }
}
