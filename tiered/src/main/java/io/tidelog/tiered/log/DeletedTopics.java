package io.tidelog.tiered.log;

import io.tidelog.metadata.Ids;
import io.tidelog.replica.Topic;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.ConfigurationsImage;

/**
 * Deletes the remote segments of deleted topics, and finishes the recorded deletions of topics that
 * are no longer tiered. The leader of the metadata partition that lists them does it, so no crash
 * or change of leaders leaks them.
 */
final class DeletedTopics {
  /** Leaders change, so every broker looks now and then. */
  private static final int QUIET_ROUNDS = 20;

  private static final int MAX_SEEN = 100_000;

  private final Services services;
  private final Deleter deleter;
  private final Job job;
  private final long startedMs;
  private final long startedElapsedMs;

  /** The topics whose deletion this broker has seen. */
  private final Set<Uuid> seen = ConcurrentHashMap.newKeySet();

  private volatile int quietRounds;

  DeletedTopics(Services services, Deleter deleter) {
    this.services = services;
    this.deleter = deleter;
    this.job = new Job(services, MetadataRecords.TOPIC, "deleting the segments of deleted topics");
    this.startedMs = services.nowMs();
    this.startedElapsedMs = services.elapsedMs();
  }

  void deleted(Uuid topicId) {
    if (seen.size() >= MAX_SEEN) {
      seen.clear(); // The next startup finds what is left of these.
    }
    seen.add(topicId);
    quietRounds = 0;
  }

  /** A topic may no longer be tiered. */
  void configsChanged() {
    quietRounds = 0;
  }

  CompletableFuture<Void> round(boolean isForced) {
    if (!isForced && quietRounds > 0) {
      quietRounds = quietRounds - 1;
      return job.idle();
    }
    return job.start(this::sweep);
  }

  private CompletableFuture<Void> sweep() {
    services.metadata.forgetEmpty(this::isDeleted);
    Topic topic = services.cache.find(MetadataRecords.TOPIC).orElse(null);
    if (topic == null || topic.ledPartitions().isEmpty()) {
      return CompletableFuture.completedFuture(null);
    }
    return services
        .metadata
        .catchUpAll()
        .thenComposeAsync(all -> sweep(topic, all), services.local);
  }

  private CompletableFuture<Void> sweep(Topic topic, List<RemoteSegments> all) {
    List<RemoteSegments> orphans =
        all.stream().filter(each -> isDeleted(each) || hasLeftovers(each)).toList();
    quietRounds = orphans.isEmpty() ? QUIET_ROUNDS : 0;
    return CompletableFuture.allOf(
        orphans.stream()
            .filter(each ->
                topic
                    .partitions()
                    .get(MetadataRecords.partitionOf(each.partition(), topic.partitionCount()))
                    .isStillLeader())
            .map(each -> deleter.run(each, isDeleted(each) ? any -> true : none -> false))
            .toArray(CompletableFuture<?>[]::new));
  }

  private boolean hasLeftovers(RemoteSegments segments) {
    ConfigurationsImage configs = services.cache.image().configs();
    return !services.cache.configs().tierPolicy(configs, segments.partition().topic()).isEnabled()
        && segments.all().stream().anyMatch(Deleter::isMarked);
  }

  /** The clock may have been ahead at startup, and may still be. */
  private long confirmedStartMs() {
    return Math.min(startedMs, services.expiryMs() - (services.elapsedMs() - startedElapsedMs));
  }

  /**
   * A topic that is not in the image may be newer than the image, unless it had segments before
   * this broker started. A log that is still on disk shows that only the metadata was lost.
   */
  private boolean isDeleted(RemoteSegments segments) {
    Uuid id = segments.partition().topicId();
    return services.cache.image().topics().getTopic(id) == null
        && (seen.contains(id) || segments.isOlderThan(confirmedStartMs()))
        && services.node.store().partitions().stream()
            .noneMatch(log -> log.topicId().equals(Ids.topicId(id)));
  }
}
