package io.tidelog.storage.recovery;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.recovery.StatedDirectory.Stated;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.storage.tools.verify.TopicCatalog.Cleanup;
import io.tidelog.storage.tools.verify.TopicCatalog.TopicFacts;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * A store on a {@link StatedDirectory}, which knows its topics as that of a broker does.
 *
 * @param said what it told
 */
record StatedStore(LogStore store, ManualScheduler scheduler, List<String> said)
    implements AutoCloseable {
  /** What the metadata would say. */
  static final TopicCatalog TOPICS =
      topic ->
          Optional.of(new TopicFacts(Lab.ORDERS_ID, 1, Cleanup.DELETE, 4096))
              .filter(facts -> isKnown(new TopicPartition(topic, 0)));

  private static boolean isKnown(TopicPartition partition) {
    return Stream.of(Stated.values()).anyMatch(each -> each.partition().equals(partition));
  }

  static StatedStore open(SimDisk disk) throws IOException {
    SimClock clock = new SimClock();
    ManualScheduler scheduler = new ManualScheduler(clock);
    List<String> said = new ArrayList<>();
    LogSettings ofLogs = LogSettings.of(StatedDirectory.SETTINGS);
    StoreSettings settings =
        StoreSettings.of(partition -> ofLogs, 3_000, 300_000, 60_000, 1)
            .withTopicIds(partition -> isKnown(partition) ? Lab.ORDERS_ID : TopicId.ZERO);
    Surroundings around =
        new Surroundings(
            disk,
            clock,
            new SplittableRandom(7),
            scheduler,
            (kind, sentence) -> {
              // A routine deletion does not count as a report of a wrong file.
              if (kind != StoreEvents.Kind.DELETED) {
                said.add(kind + " " + sentence);
              }
            });
    return new StatedStore(
        LogStore.open(List.of(StatedDirectory.DATA), settings, around), scheduler, said);
  }

  /** The log, made anew if nothing is left of it, as by a broker. */
  PartitionLog log(Stated which) throws IOException {
    Optional<PartitionLog> found = store.find(which.partition());
    return found.isPresent()
        ? found.get()
        : store.create(which.partition(), Lab.ORDERS_ID, LogSettings.of(StatedDirectory.SETTINGS));
  }

  /** Retention, checkpoints, the removal of files: all that comes by itself. */
  void letTimePass() {
    store.enforceRetention();
    scheduler.advanceMs(60_000);
  }

  @Override
  public void close() throws IOException {
    store.close();
  }
}
