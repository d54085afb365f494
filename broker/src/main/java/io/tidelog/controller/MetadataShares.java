package io.tidelog.controller;

import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Request;
import io.tidelog.storage.limit.Holding;
import io.tidelog.storage.limit.Limit;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.image.MetadataImage;

/**
 * Counts the metadata against tidelog.max.metadata.bytes and divides that limit, on a single node
 * and on a controller of a cluster.
 *
 * <ul>
 *   <li>The configs of a resource belong to a client, like the state of any other limit.
 *   <li>ACLs, credentials and quotas are rejected only if they alone would exceed the limit, so
 *       that no client can keep an administrator from stopping it.
 *   <li>Delegation tokens have a part of their own, see {@link TokenShares}.
 * </ul>
 *
 * <p>One thread at a time may count; any thread may call the other methods.
 */
public final class MetadataShares {
  private final Limit limit;
  private final Map<ConfigResource, Holding> configs = new HashMap<>();

  /** The requests in progress. Metadata records do not name their client. */
  private final Map<ConfigResource, Request> writers = new ConcurrentHashMap<>();

  public MetadataShares(Limit limit) {
    this.limit = limit;
  }

  /**
   * Runs a request's change of configs, and charges their growth to its client.
   *
   * @param change its future completes after the change was counted
   */
  public <T> CompletableFuture<T> changing(
      Request request,
      Collection<ConfigResource> resources,
      Supplier<CompletableFuture<T>> change) {
    resources.forEach(resource -> writers.put(resource, request));
    return CompletableFuture.completedFuture(null)
        .thenCompose(now -> change.get())
        .whenComplete(
            (result, failure) -> resources.forEach(each -> writers.remove(each, request)));
  }

  /** Like {@link #changing}, for the configs of new topics. */
  public <T> CompletableFuture<T> creating(
      Request request, CreateTopicsRequestData topics, Supplier<CompletableFuture<T>> change) {
    List<ConfigResource> resources =
        topics.topics().stream()
            .filter(topic -> !topic.configs().isEmpty())
            .map(topic -> new ConfigResource(ConfigResource.Type.TOPIC, topic.name()))
            .toList();
    return changing(request, resources, change);
  }

  /** The client that is changing the configs of a resource; null if none is. */
  String writerOf(ConfigResource resource) {
    Request request = writers.get(resource);
    return request == null ? null : ClientName.of(request);
  }

  /**
   * Counts a change.
   *
   * @param growthBytes of all kinds of metadata together
   * @param resources those whose configs have changed
   * @param image after the change
   */
  public void count(long growthBytes, Collection<ConfigResource> resources, MetadataImage image) {
    long rest = growthBytes;
    for (ConfigResource resource : resources) {
      Holding holding = configs.computeIfAbsent(resource, fresh -> new Holding());
      long bytes = MetadataSize.configs(image, resource);
      rest -= bytes - holding.size();
      holding.resize(limit, bytes, writerOf(resource));
      if (bytes == 0) {
        configs.remove(resource);
      }
    }
    limit.add(rest);
  }

  /**
   * @param client null if it is not known
   * @throws PolicyViolationException if this client's configs may not grow by so much
   */
  public void checkConfigs(long growthBytes, String client) {
    if (!limit.hasRoomFor(growthBytes, client)) {
      throw new PolicyViolationException(
          limit.reject(growthBytes + " more bytes of configs", client));
    }
  }

  /**
   * @param image before the change
   * @throws PolicyViolationException if ACLs, credentials and quotas may not grow by so much
   */
  public void checkSecurity(long growthBytes, MetadataImage image) {
    if (!limit.hasRoomFor(growthBytes)
        && growthBytes > limit.ceiling() - MetadataSize.security(image)) {
      throw new PolicyViolationException(
          limit.reject(growthBytes + " more bytes of ACLs, credentials or quotas"));
    }
  }
}
