package io.tidelog.broker.node;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ChangePublisher;
import io.tidelog.controller.Controller;
import io.tidelog.controller.CredentialAlteration;
import io.tidelog.controller.Outcome;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.BootstrapFile;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/**
 * Writes SCRAM credentials to the metadata log while no broker runs, so that the first user exists
 * before any listener opens.
 *
 * <p>A controller of a cluster that has never run gets them in its {@link BootstrapFile} instead.
 *
 * <p>The caller may not know the broker's retention settings. So no background task runs, and no
 * partition is created or deleted.
 */
public final class OfflineCredentials {
  private static final String CLEAN_SHUTDOWN = ".kafka_cleanshutdown";

  private OfflineCredentials() {}

  /**
   * Adds or replaces credentials, durably. Formats the data directories if they are empty.
   *
   * @return the bootstrap file, if the settings are those of a cluster
   * @throws BrokerStartException if a broker could not start there, or if one is running there
   * @throws org.apache.kafka.common.errors.ApiException if a credential is rejected
   */
  public static Optional<Path> store(
      Disk disk,
      InstantSource clock,
      BrokerSettings given,
      List<ScramCredentialUpsertion> credentials)
      throws BrokerStartException {
    NodeSettings settings = given.parsed();
    Surroundings around =
        new Surroundings(disk, clock, new SplittableRandom(), new Idle(), new LoggedEvents());
    try (Parts parts = new Parts()) {
      ClusterSettings cluster = settings.cluster();
      if (cluster != null && !cluster.voters().keySet().equals(Set.of(cluster.nodeId()))) {
        return Optional.of(storeForNewCluster(disk, clock, settings, credentials));
      }
      Controller controller = open(settings, around, parts);
      for (ScramCredentialUpsertion credential : credentials) {
        AlterUserScramCredentialsRequestData request = new AlterUserScramCredentialsRequestData();
        request.upsertions().add(credential);
        Outcome<?> outcome = controller.alterCredentials(request).join().get(credential.name());
        if (outcome.isRejected()) {
          throw outcome.error();
        }
      }
      return Optional.empty();
    } catch (IOException e) {
      throw StartFailures.of(e);
    } catch (CompletionException e) {
      throw StartFailures.of(new IOException(e.getCause().getMessage(), e));
    }
  }

  private static Path storeForNewCluster(
      Disk disk,
      InstantSource clock,
      NodeSettings settings,
      List<ScramCredentialUpsertion> credentials)
      throws IOException {
    if (!settings.cluster().isController()) {
      throw BrokerStartException.of(
          StartupError.MULTI_NODE_CLUSTER,
          "The settings describe a broker of a cluster, whose users are stored by its quorum. Add the user through a running broker, or to each controller before the cluster first starts.");
    }
    List<Path> directories = new ArrayList<>(settings.dataDirectories());
    String setting = settings.server().text("metadata.log.dir");
    if (setting != null && !setting.isEmpty() && !directories.contains(Path.of(setting))) {
      directories.add(Path.of(setting));
    }
    new StartupValidator(disk, directories, settings.server())
        .admitToCluster(settings.cluster().nodeId());
    Path chosen = setting == null || setting.isEmpty() ? directories.get(0) : Path.of(setting);
    for (Path directory : directories) {
      if (!new BootstrapFile(disk, directory).isStillRead()) {
        throw BrokerStartException.of(
            StartupError.MULTI_NODE_CLUSTER,
            "%s has the metadata log of a cluster, whose users are stored by its quorum. Add the user through a running broker."
                .formatted(directory));
      }
    }
    return new BootstrapFile(disk, chosen)
        .addUsers(credentials.stream().map(CredentialAlteration::recordOf).toList(), clock);
  }

  private static Controller open(NodeSettings settings, Surroundings around, Parts parts)
      throws IOException {
    ServerSettings server = settings.server();
    StartupValidator validator =
        new StartupValidator(around.disk(), settings.dataDirectories(), server);
    StoreSettings storeSettings =
        settings.store(validator.admit(settings.nodeId())).withTopicIds(validator.topicIds());
    for (Path directory : settings.dataDirectories()) {
      requireNoRecovery(around.disk(), directory);
    }
    LogStore store = parts.add(LogStore.open(settings.dataDirectories(), storeSettings, around));
    NodeIdentity node =
        new IdentityFiles(around.disk(), store.directories(), around.random())
            .readOrCreate(settings.nodeId(), server.newClusterId());
    MetadataLog log = MetadataLog.open(store, around, server);
    MetadataImage image = log.replay().image();
    store.brokerEpoch().registeredAs(image.cluster().brokerEpoch(node.nodeId()));
    Controller controller =
        parts.add(
            new Controller(
                log,
                image,
                node,
                server,
                new SplittableRandom(),
                new Unpublished(),
                Limits.of(server, Platform.SYSTEM),
                Platform.SYSTEM,
                around.disk()));
    controller.activate(store.wasStoppedCleanly(), partition -> Optional.empty());
    return controller;
  }

  /** Recovery may truncate a log. That is left to the broker, which has the real settings. */
  private static void requireNoRecovery(Disk disk, Path directory) throws IOException {
    if (disk.isDirectory(directory)
        && !disk.exists(directory.resolve(CLEAN_SHUTDOWN))
        && PartitionFolder.live(disk, directory).keySet().stream()
            .anyMatch(partition -> !partition.equals(TopicPartition.METADATA))) {
      throw new IOException(
          directory + " was not shut down cleanly. Start the broker, stop it, and try again.");
    }
  }

  private static final class Idle implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {}

    @Override
    public void after(long delayMs, Runnable work) {}

    @Override
    public void every(long periodMs, Runnable work) {}

    @Override
    public void close() {}
  }

  /** The next startup reads the changes from the metadata log. */
  private static final class Unpublished implements ChangePublisher {
    @Override
    public boolean dependsOnEarlierChanges(MetadataDelta delta, MetadataImage image) {
      return false;
    }

    @Override
    public Runnable prepare(MetadataDelta delta, MetadataImage image) {
      return () -> {};
    }

    @Override
    public void publish(MetadataDelta delta, MetadataImage image) {}
  }
}
