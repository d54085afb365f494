package io.tidelog.broker;

import io.tidelog.checkpoint.PartitionFolder;
import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.controller.ChangePublisher;
import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.disk.Disk;
import io.tidelog.disk.Internal;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.store.LogStore;
import io.tidelog.store.Platform;
import io.tidelog.store.Scheduler;
import io.tidelog.store.StoreSettings;
import io.tidelog.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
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
 * <p>The caller may not know the broker's retention settings. So no background task runs, and no
 * partition is created or deleted.
 */
@Internal
public final class OfflineCredentials {
  private static final String CLEAN_SHUTDOWN = ".kafka_cleanshutdown";

  private OfflineCredentials() {}

  /**
   * Adds or replaces credentials, durably. Formats the data directories if they are empty.
   *
   * @throws BrokerStartException if a broker could not start there, or if one is running there
   * @throws org.apache.kafka.common.errors.ApiException if a credential is rejected
   */
  public static void store(
      Disk disk,
      InstantSource clock,
      BrokerSettings settings,
      Iterable<ScramCredentialUpsertion> credentials)
      throws BrokerStartException {
    Surroundings around =
        new Surroundings(disk, clock, new SplittableRandom(), new Idle(), new LoggedEvents());
    try (Parts parts = new Parts()) {
      Controller controller = open(settings, around, parts);
      for (ScramCredentialUpsertion credential : credentials) {
        AlterUserScramCredentialsRequestData request = new AlterUserScramCredentialsRequestData();
        request.upsertions().add(credential);
        Outcome<?> outcome = controller.alterCredentials(request).join().get(credential.name());
        if (outcome.isRejected()) {
          throw outcome.error();
        }
      }
    } catch (IOException e) {
      throw BrokerStartException.because(e);
    } catch (CompletionException e) {
      throw BrokerStartException.because(new IOException(e.getCause().getMessage(), e));
    }
  }

  private static Controller open(BrokerSettings settings, Surroundings around, Parts parts)
      throws IOException {
    ServerSettings server = settings.server();
    ClusterSettings cluster = settings.cluster();
    if (cluster != null && !cluster.voters().keySet().equals(Set.of(cluster.nodeId()))) {
      throw BrokerStartException.of(
          StartupError.MULTI_NODE_CLUSTER,
          "The settings describe a node of a cluster, whose users are stored by its quorum. Add the user through a running broker.");
    }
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
            .readOrCreate(settings.nodeId(), server.clusterId());
    MetadataLog log = MetadataLog.open(store, around, server);
    MetadataImage image = log.replay().image();
    store.registeredAs(image.cluster().brokerEpoch(node.nodeId()));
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
                Platform.SYSTEM));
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

  private static final class Idle implements Scheduler {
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
