package io.tidelog.handler.fetch;

import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.metrics.FetchGauges;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import org.apache.kafka.common.protocol.ApiKeys;

/** The entry point of this package. */
public final class FetchApis implements Closeable {
  private final DelayedFetch.Purgatory purgatory = new DelayedFetch.Purgatory();
  private final Map<ApiKeys, RequestHandler> handlers;
  private final ReplicaReads replicas;

  /**
   * @param sessionSlots max.incremental.fetch.session.cache.slots
   * @param maxBytes fetch.max.bytes
   */
  public FetchApis(
      CombinedNode node,
      AdvertisedAddress address,
      int sessionSlots,
      int maxBytes,
      Surroundings around,
      Workers workers) {
    MetadataCache cache = node.cache();
    AccessControl access = node.access();
    LongSupplier elapsedMs = around::elapsedMs;
    replicas = ReplicaReads.of(node, elapsedMs);
    FetchSessions sessions =
        new FetchSessions(
            sessionSlots,
            cache.limits(),
            elapsedMs,
            new SplittableRandom(around.random().nextLong()));
    around.scheduler().every(FetchSessions.IDLE_CHECK_INTERVAL_MS, sessions::closeIdle);
    node.features().add(new Gauges(purgatory, sessions));
    handlers =
        Map.of(
            ApiKeys.FETCH,
                new FetchHandler(
                    cache,
                    address,
                    sessions,
                    purgatory,
                    maxBytes,
                    access,
                    workers.disk(),
                    replicas),
            ApiKeys.LIST_OFFSETS,
                new ListOffsetsHandler(
                    cache, around.scheduler().lane(Lane.REQUESTS)::execute, access),
            ApiKeys.OFFSET_FOR_LEADER_EPOCH, new OffsetForLeaderEpochHandler(cache, access));
  }

  private record Gauges(DelayedFetch.Purgatory purgatory, FetchSessions cache)
      implements FetchGauges {
    @Override
    public int delayedFetches() {
      return purgatory.size();
    }

    @Override
    public int sessions() {
      return cache.count();
    }

    @Override
    public long evictedSessions() {
      return cache.evictions();
    }
  }

  public Map<ApiKeys, RequestHandler> handlers() {
    return handlers;
  }

  /** Completes the fetches that wait for records. Later fetches do not wait. */
  @Override
  public void close() {
    purgatory.close();
    replicas.close();
  }
}
