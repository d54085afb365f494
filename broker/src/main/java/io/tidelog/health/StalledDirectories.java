package io.tidelog.health;

import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.log.SyncService;
import io.tidelog.storage.runtime.Scheduler;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The directories that health reports as stalled. Finding them waits for no disk and no log. */
@NullMarked
public final class StalledDirectories {
  private static final Logger LOG = LoggerFactory.getLogger(StalledDirectories.class);
  private static final long WATCH_MS = 2_000;

  private StalledDirectories() {}

  /**
   * Logs each stall of a single node once. A write counts only from the first look that finds it,
   * and nothing else looks on such a node.
   */
  public static void watch(CombinedNode node, Scheduler scheduler) {
    Set<Path> logged = ConcurrentHashMap.newKeySet();
    scheduler
        .lane(Scheduler.Lane.ISR_CHECKS) // No task there waits for the disk.
        .every(
            WATCH_MS,
            () -> {
              Map<Path, Long> stalled = of(node);
              logged.retainAll(stalled.keySet());
              stalled.forEach((directory, waitMs) -> {
                if (logged.add(directory)) {
                  LOG.warn(
                      "A write or sync in {} has been pending for {} s. Check the disk and the kernel's log",
                      directory,
                      waitMs / 1000);
                }
              });
            });
  }

  /** How long the oldest write or sync of each has waited. The quorum's log counts too. */
  public static Map<Path, Long> of(CombinedNode node) {
    Map<Path, Long> stalled = new TreeMap<>();
    BiConsumer<Path, Long> add =
        (directory, waitMs) -> {
          if (waitMs >= SyncService.STALLED_MS) {
            stalled.merge(directory.toAbsolutePath(), waitMs, Math::max);
          }
        };
    node.store().health().pendingWrites().sampleMs().forEach(add);
    node.store().pendingSyncsMs().forEach(add);
    node.cluster().ifPresent(cluster -> cluster.pendingSyncsMs().forEach(add));
    return stalled;
  }
}
