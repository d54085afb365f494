package io.tidelog.coordinator;

import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.replica.ReplicaListener;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import java.io.Closeable;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.apache.kafka.common.errors.NotCoordinatorException;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a coordinator on first use: creates its topic if necessary, starts it and loads its logs.
 * If the topic is deleted, the next request starts a new coordinator.
 *
 * <p>In a cluster it also starts when this broker first leads a partition of the topic, and serves
 * only the partitions that it leads.
 *
 * @param <C> the running coordinator
 */
public final class LazyCoordinator<C extends LazyCoordinator.Hosted> implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(LazyCoordinator.class);
  private static final long FINISH_TIMEOUT_MS = 5_000;
  private static final long STOP_TIMEOUT_MS = 10_000;

  /** A running coordinator, bound to one incarnation of its topic. */
  public interface Hosted {

    /** Called when it becomes the running coordinator, before it receives any metadata change. */
    default void isCurrent() {}

    /** Whether a new leader epoch needs a new load even if the leader has stayed. */
    default boolean loadsInEachEpoch() {
      return false;
    }

    /** Loads a partition and serves it. */
    LedPartitions.Led lead(Partition partition);

    /** Unloads a partition whose load has settled. Its pending requests get NOT_COORDINATOR. */
    void resign(int partition);

    /**
     * Completes when all partitions are loaded, or when loading takes too long to hold requests.
     */
    CompletableFuture<Void> settled();

    /** Stops accepting metadata changes. Completes when all earlier writes are done. */
    CompletableFuture<?> finish();

    /** Shuts it down. Pending requests fail. */
    void close();
  }

  private final CombinedNode node;
  private final String name;
  private final String topicName;
  private final String threadName;
  private final BiFunction<Topic, Executor, C> factory;
  private final Platform platform;
  private final ExecutorService executor;
  private final boolean isInCluster;

  /** Held while a coordinator is started or stopped. */
  private final Object lifecycle = new Object();

  private volatile C running;
  private volatile boolean closed;

  /** Null or failed if the next call must start a coordinator. Written under this. */
  private volatile CompletableFuture<C> started;

  /** Of the running coordinator, else null. Guarded by this, like the next field. */
  private Elections elections;

  private Uuid topicId;

  /**
   * @param name the name in log lines, such as "group coordinator"
   * @param topicName the internal topic that holds the coordinator's state
   * @param threadName the name of the thread that starts the coordinator and loads its logs
   * @param factory creates the coordinator; the executor runs on that thread
   */
  public LazyCoordinator(
      CombinedNode node,
      String name,
      String topicName,
      String threadName,
      Platform platform,
      BiFunction<Topic, Executor, C> factory) {
    this.node = node;
    this.name = name;
    this.topicName = topicName;
    this.threadName = threadName;
    this.factory = factory;
    this.isInCluster = node.cluster().isPresent();
    this.executor = platform.newPool(threadName, 1);
    this.platform = platform;
  }

  /**
   * Starts the coordinator if necessary, and completes when it accepts requests. Fails with
   * CoordinatorNotAvailableException, or in a cluster that lacks the topic with
   * NotCoordinatorException.
   */
  public CompletableFuture<C> started() {
    CompletableFuture<C> known = started; // Every event loop calls this, so it avoids the lock.
    return known == null || known.isCompletedExceptionally() ? startIfNecessary() : known;
  }

  private synchronized CompletableFuture<C> startIfNecessary() {
    if (closed) {
      return CompletableFuture.failedFuture(
          new CoordinatorNotAvailableException("The broker is shutting down."));
    }
    if (started == null || started.isCompletedExceptionally()) {
      if (isInCluster && !hasTopic()) {
        return CompletableFuture.failedFuture(
            new NotCoordinatorException(topicName + " does not exist yet."));
      }
      started =
          topic()
              .thenApplyAsync(this::start, executor)
              .thenCompose(hosted -> hosted.settled().thenApply(done -> hosted))
              .exceptionally(this::notAvailable);
    }
    return started;
  }

  /** Whether the coordinator's topic exists. Without it the coordinator has no state. */
  public boolean hasTopic() {
    return node.cache().find(topicName).isPresent();
  }

  public boolean isInCluster() {
    return isInCluster;
  }

  public boolean isClosed() {
    return closed;
  }

  /** Whether this broker leads a partition of the topic. */
  public boolean leadsAny() {
    return node.cache()
        .find(topicName)
        .filter(topic -> !topic.ledPartitions().isEmpty())
        .isPresent();
  }

  /** The index of the partition that holds the state of a group id or a transactional id. */
  public static int partitionFor(String key, int partitionCount) {
    return Utils.abs(key.hashCode()) % partitionCount;
  }

  /**
   * Creates the topic if necessary, without starting the coordinator. Fails with
   * CoordinatorNotAvailableException.
   */
  public CompletableFuture<Topic> topic() {
    return node.autoCreator()
        .findOrCreate(topicName)
        .exceptionally(failure -> {
          Throwable cause = TransactionErrors.cause(failure);
          throw new CoordinatorNotAvailableException(
              topicName + " could not be created: " + cause.getMessage(), cause);
        });
  }

  /**
   * From now on, loads and unloads partitions as their leaders change. A single node has no such
   * changes.
   */
  public void followLeadership() {
    ReplicaListener listener =
        new ReplicaListener() {
          @Override
          public void published(MetadataImage image) {
            leadersChanged();
          }
        };
    node.replicas().ifPresent(replicas -> replicas.addListener(listener));
  }

  private void leadersChanged() {
    updateElections();
    if (leadsAny()) {
      CompletableFuture<?> unused = started();
    }
  }

  private synchronized void updateElections() {
    if (elections != null) {
      elections.follow(node.cache().find(topicId).map(Topic::ledPartitions).orElse(List.of()));
    }
  }

  /** The running coordinator, or null. */
  public synchronized C current() {
    return running;
  }

  /** Runs on the executor, so that starts never overlap. */
  private C start(Topic topic) {
    synchronized (lifecycle) {
      stop();
      if (closed) {
        throw new CoordinatorNotAvailableException("The broker is shutting down.");
      }
      C hosted = factory.apply(topic, executor);
      attach(hosted);
      elect(hosted, topic.id());
      return hosted;
    }
  }

  private synchronized void attach(C hosted) {
    running = hosted;
    hosted.isCurrent();
  }

  private synchronized void elect(C hosted, Uuid id) {
    elections = new Elections(hosted);
    topicId = id;
    updateElections();
  }

  private synchronized void stopElections() {
    if (elections != null) {
      elections.stop();
      elections = null;
    }
  }

  private C notAvailable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    String sentence = "The " + name + " could not be started: " + cause.getMessage();
    if (closed) {
      LOG.debug("The broker shut down while the {} was starting", name, cause);
    } else if (cause instanceof ApiException) {
      LOG.error("{}. The next request retries.", sentence);
    } else {
      LOG.error("{}. The next request retries.", sentence, cause);
    }
    throw new CoordinatorNotAvailableException(sentence, cause);
  }

  /** If this is the coordinator's topic, the next request starts a new coordinator. */
  public synchronized void deleted(Topic topic) {
    if (topic.name().equals(topicName)) {
      started = null;
      if (isInCluster) {
        leadersChanged();
      }
    }
  }

  /** Fails the pending calls and stops all threads. */
  @Override
  public void close() {
    synchronized (this) {
      closed = true;
      started = null;
    }
    synchronized (lifecycle) {
      stop();
    }
    executor.shutdown();
    try {
      if (!executor.awaitTermination(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
        LOG.error("The thread {} did not stop within {} ms", threadName, STOP_TIMEOUT_MS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stop() {
    C now = running;
    running = null;
    if (now == null) {
      return;
    }
    stopElections();
    if (isInCluster) {
      // The followers may be gone, so pending writes are left to the next leader.
      CompletableFuture<?> unused = now.finish();
    } else {
      awaitFinish(now);
    }
    now.close();
  }

  private void awaitFinish(C stopping) {
    try {
      platform.await(stopping.finish(), FINISH_TIMEOUT_MS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn(
          "The {} is shutting down before its pending writes have completed: {}",
          name,
          e.toString());
    }
  }
}
