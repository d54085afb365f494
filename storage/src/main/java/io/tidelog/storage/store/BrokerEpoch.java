package io.tidelog.storage.store;

import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.NullMarked;

/** The broker epoch in a store's data directories, which shows that a restart lost no records. */
@NullMarked
public final class BrokerEpoch {
  private final StoreSettings settings;
  private final StoreEvents events;
  private final DirectoryHealth health;
  private final List<DataDirectory> directories;
  private volatile long previous = -1;

  BrokerEpoch(
      StoreSettings settings,
      StoreEvents events,
      DirectoryHealth health,
      List<DataDirectory> directories) {
    this.settings = settings;
    this.events = events;
    this.health = health;
    this.directories = directories;
  }

  /** Reads the epoch of the last run, once its logs are recovered. */
  void openReplicas(Collection<PartitionLog> logs) throws IOException {
    Set<Long> epochs = new HashSet<>();
    for (DataDirectory directory : directories) {
      epochs.add(directory.openReplicas());
    }
    boolean isWhole =
        !health.hasOfflineDirectory()
            && logs.stream().noneMatch(log -> log.isClosed() || hasLost(LogHealing.of(log)));
    previous = isWhole && epochs.size() == 1 ? epochs.iterator().next() : -1;
    if (!isWhole) {
      for (DataDirectory directory : directories) {
        directory.markFsyncEpoch(-1);
      }
    }
  }

  private static boolean hasLost(LogHealing log) {
    return !log.ranges().isEmpty() || log.isEndUnknown();
  }

  /** Sets the broker epoch that the clean-shutdown marker records. The default is -1. */
  public void registeredAs(long brokerEpoch) {
    // An offline directory may be empty at the next startup, which must then count as a loss.
    long epoch = settings.isInCluster() && health.hasOfflineDirectory() ? -1 : brokerEpoch;
    directories.forEach(directory -> directory.registeredAs(epoch));
    if (settings.isInCluster()) {
      boolean isFsync = settings.replicas().orElseThrow().isFsync();
      for (DataDirectory directory : DataDirectory.online(directories)) {
        try {
          directory.markFsyncEpoch(isFsync ? epoch : -1);
        } catch (IOException e) {
          events.happened(
              StoreEvents.Kind.FAILED,
              "The broker epoch could not be saved, so a crash will count as a loss of data: "
                  + e.getMessage());
        }
      }
    }
  }

  /**
   * The broker epoch to register with, by which the controller knows that the replicas have all the
   * records that they had in it. That is so after a clean shutdown, and after a crash in fsync
   * mode, unless recovery found a corrupt or missing range or an unknown end. Otherwise it is -1.
   */
  public long previous() {
    return previous;
  }
}
