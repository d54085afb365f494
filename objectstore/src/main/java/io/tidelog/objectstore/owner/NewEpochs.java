package io.tidelog.objectstore.owner;

import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.metadata.PartitionRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Separates a node's records from those that its original wrote after the copy, by a jump of all
 * leader epochs. Consumers then detect the truncation, and the registry skips ids. Thread-safe.
 */
public final class NewEpochs {
  /** More elections than a partition is likely to have had that the store does not show. */
  public static final int GAP = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(NewEpochs.class);
  private static final long TIMEOUT_MS = 30_000;

  private final CombinedNode node;
  private final Platform platform;
  private volatile boolean hasRaised;

  public NewEpochs(CombinedNode node, Platform platform) {
    this.node = node;
    this.platform = platform;
  }

  /** Raises the epochs once in this process. After a failure, the next call tries again. */
  void tryToStart() {
    try {
      startAbove(Map.of());
    } catch (IOException e) {
      LOG.warn(e.getMessage());
    }
  }

  /** Also raises them if a partition is not above its epoch in the store yet. Blocks. */
  void startAbove(Map<TopicIdPartition, Integer> stored) throws IOException {
    int by = hasRaised ? 0 : GAP;
    for (Map.Entry<TopicIdPartition, Integer> epoch : stored.entrySet()) {
      PartitionRegistration state =
          node.cache()
              .image()
              .topics()
              .getPartition(epoch.getKey().topicId(), epoch.getKey().partition());
      if (state != null && state.leaderEpoch <= epoch.getValue()) {
        by = Math.max(by, epoch.getValue() - state.leaderEpoch + GAP);
      }
    }
    if (by == 0) {
      return;
    }
    LOG.info(
        "This node may lack records of its original, so it raises all leader epochs by {}", by);
    try {
      platform.await(node.control().raiseLeaderEpochs(by), TIMEOUT_MS);
      hasRaised = true;
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException("The controller has not raised the leader epochs yet: " + e, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while the leader epochs were raised", e);
    }
  }
}
