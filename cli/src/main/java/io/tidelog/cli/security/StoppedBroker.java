package io.tidelog.cli.security;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.OfflineCredentials;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.GivenSettings;
import io.tidelog.config.SettingsFile;
import io.tidelog.disk.NioDisk;
import io.tidelog.disk.OperatingSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;

/** The data directories of a broker that is not running. */
record StoppedBroker(BrokerSettings settings) {

  /**
   * @param file the broker's settings file, or null
   * @param data the data directories, which override those of the file; or null
   */
  static StoppedBroker of(Path file, String data) {
    try {
      GivenSettings given = file == null ? new GivenSettings() : SettingsFile.parse(file);
      if (data != null) {
        given.overrideWith(new GivenSettings().put("log.dirs", data, "--data"));
      }
      return new StoppedBroker(BrokerSettings.of(given.values(), given.origins()));
    } catch (NoSuchFileException e) {
      throw CommandException.unreachable(file + " does not exist");
    } catch (IOException e) {
      throw CommandException.unreachable(file + " cannot be read: " + e);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage("the broker's settings are invalid: " + e.getMessage());
    }
  }

  /** Returns whether the user only waits in a bootstrap file for a new cluster. */
  boolean add(NewUser user, String password, InstantSource clock) {
    settings.dataDirectories().forEach(StoppedBroker::requireOwner);
    List<ScramCredentialUpsertion> credentials = user.credentials(password);
    settings.dataDirectories().forEach(StoppedBroker::createPrivate);
    try {
      Optional<Path> bootstrap =
          OfflineCredentials.store(new NioDisk(), clock, settings, credentials);
      if (bootstrap.isPresent()) {
        OperatingSystem.makePrivate(bootstrap.get());
      }
      return bootstrap.isPresent();
    } catch (BrokerStartException e) {
      String advice =
          e.error() == StartupError.DIRECTORY_LOCKED
              ? ", or add the user to the running broker with --bootstrap-server"
              : "";
      throw CommandException.unreachable("[" + e.error().code() + "] " + e.getMessage() + advice);
    } catch (ApiException | IOException e) {
      throw CommandException.failed("user " + user.name() + " was not added: " + e.getMessage());
    }
  }

  /** The directory will hold SCRAM keys. One that exists keeps its mode. */
  static void createPrivate(Path directory) {
    try {
      OperatingSystem.createPrivateDirectory(directory);
    } catch (IOException e) {
      throw CommandException.unreachable(directory + " cannot be created: " + e);
    }
  }

  /** Files that root writes there would stop the next startup of a broker that is not root. */
  static void requireOwner(Path directory) {
    if (!"root".equals(System.getProperty("user.name")) || !Files.isDirectory(directory)) {
      return;
    }
    try {
      String owner = Files.getOwner(directory).getName();
      if (!owner.equals("root")) {
        throw CommandException.usage(
            "%s belongs to %s; run this command as that user, not as root"
                .formatted(directory, owner));
      }
    } catch (IOException e) {
      throw CommandException.unreachable(directory + " cannot be read: " + e.getMessage());
    }
  }
}
