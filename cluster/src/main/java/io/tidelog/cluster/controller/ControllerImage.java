package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.protocol.BrokerFacts;
import io.tidelog.replica.ImageCache;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.ConfiguredAuthorizer;
import java.io.Closeable;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.image.AclsDelta;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.loader.LoaderManifest;
import org.apache.kafka.image.loader.LoaderManifestType;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.authorizer.AclMutator;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.common.KRaftVersion;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * The committed metadata, for everything in a controller but QuorumController, which keeps its own
 * state. It passes each change to the authorizer and to the listeners of its cache.
 */
final class ControllerImage implements MetadataPublisher, BrokerFacts, Closeable {
  private static final long CATCH_UP_MS = 10_000;

  private final NodeContext context;
  private final RaftNode raft;
  private final ImageCache images;

  /** The offset that each future waits for. */
  private final Map<CompletableFuture<Void>, Long> waiters = new ConcurrentHashMap<>();

  /** Null without an authorizer. Both are set before the first image. */
  private ConfiguredAuthorizer authorizer;

  private AclMutator aclMutator;
  private volatile long publishedOffset = -1;
  private volatile boolean isClosed;
  private volatile Runnable onElection = () -> {};

  ControllerImage(NodeContext context, RaftNode raft) {
    this.context = context;
    this.raft = raft;
    this.images = new ImageCache(context.identity(), context.settings(), context.host().limits());
  }

  MetadataCache cache() {
    return images.cache();
  }

  MetadataImage current() {
    return cache().image();
  }

  /** Gives the authorizer the stored ACLs, and lets it change them through the controller. */
  void feed(ConfiguredAuthorizer configured, AclMutator controller) {
    authorizer = configured;
    aclMutator =
        new AclMutator() {
          @Override
          public CompletableFuture<List<AclCreateResult>> createAcls(
              ControllerRequestContext request, List<AclBinding> acls) {
            return whenVisible(controller.createAcls(request, acls));
          }

          @Override
          public CompletableFuture<List<AclDeleteResult>> deleteAcls(
              ControllerRequestContext request, List<AclBindingFilter> filters) {
            return whenVisible(controller.deleteAcls(request, filters));
          }
        };
  }

  @Override
  public String name() {
    return "ControllerImage";
  }

  /** Runs the action whenever the quorum's leader or epoch changes. It must not block. */
  void onElection(Runnable action) {
    onElection = action;
  }

  @Override
  public void onControllerChange(LeaderAndEpoch leader) {
    onElection.run();
  }

  @Override
  public void onMetadataUpdate(MetadataDelta delta, MetadataImage image, LoaderManifest manifest) {
    if (isClosed) {
      return;
    }
    if (authorizer != null) {
      if (publishedOffset < 0 || manifest.type() == LoaderManifestType.SNAPSHOT) {
        authorizer.load(image.acls(), aclMutator);
        authorizer.apply(new AclsDelta(image.acls())); // Drops the cached decisions.
      } else if (delta.aclsDelta() != null) {
        authorizer.apply(delta.aclsDelta());
      }
    }
    images.publish(delta, image);
    publishedOffset = image.offset();
    waiters.forEach(this::check);
  }

  private void check(CompletableFuture<Void> waiter, long offset) {
    if (publishedOffset >= offset) {
      waiter.complete(null);
    }
  }

  /** Completes when the image holds all that is committed now. */
  CompletableFuture<Void> caughtUp() {
    CompletableFuture<Void> waiter = new CompletableFuture<>();
    long offset = raft.client().highWatermark().orElse(0) - 1;
    waiters.put(waiter, offset);
    Future<?> timeout =
        context.after(
            CATCH_UP_MS,
            () ->
                waiter.completeExceptionally(
                    new TimeoutException("The controller is still loading its metadata.")));
    waiter.whenComplete((done, failure) -> {
      waiters.remove(waiter);
      timeout.cancel(false);
    });
    check(waiter, offset);
    return waiter;
  }

  /** Delays the result of a committed change, so that its client's next request sees it. */
  <T> CompletableFuture<T> whenVisible(CompletableFuture<T> change) {
    return change.thenCompose(result -> caughtUp().handle((done, late) -> result));
  }

  @Override
  public String clusterId() {
    return context.clusterId();
  }

  @Override
  public int nodeId() {
    return context.nodeId();
  }

  @Override
  public Map<String, FeatureRange> supportedFeatures() {
    return context.host().supportedFeatures();
  }

  @Override
  public FinalizedFeatures finalizedFeatures() {
    MetadataImage image = current();
    if (image.features().metadataVersion().isEmpty()) {
      return new FinalizedFeatures(Map.of(), -1);
    }
    Map<String, Short> levels = new HashMap<>(image.features().finalizedVersions());
    levels.put(
        MetadataVersion.FEATURE_NAME, image.features().metadataVersionOrThrow().featureLevel());
    levels.put(KRaftVersion.FEATURE_NAME, raft.client().kraftVersion().featureLevel());
    return new FinalizedFeatures(levels, image.offset());
  }

  @Override
  public void close() {
    isClosed = true;
  }
}
