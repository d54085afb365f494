package io.tidelog.coordinator;

import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.io.Closeable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.CoordinatorNotAvailableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a coordinator on first use: creates its topic if necessary, starts it and loads its logs.
 * If the topic is deleted, the next request starts a new coordinator.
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

    /** Loads a partition and serves it. */
    void lead(Partition partition);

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
  private final ExecutorService executor;

  /** Held while a coordinator is started or stopped. */
  private final Object lifecycle = new Object();

  private volatile C running;
  private volatile boolean closed;

  /** Null or failed if the next call must start a coordinator. */
  private CompletableFuture<C> started;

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
      BiFunction<Topic, Executor, C> factory) {
    this.node = node;
    this.name = name;
    this.topicName = topicName;
    this.threadName = threadName;
    this.factory = factory;
    this.executor =
        Executors.newSingleThreadExecutor(
            work -> {
              Thread thread = new Thread(work, threadName);
              thread.setDaemon(true);
              return thread;
            });
  }

  /**
   * Starts the coordinator if necessary, and completes when it accepts requests. Fails with
   * CoordinatorNotAvailableException.
   */
  public synchronized CompletableFuture<C> started() {
    if (closed) {
      return CompletableFuture.failedFuture(
          new CoordinatorNotAvailableException("The broker is shutting down."));
    }
    if (started == null || started.isCompletedExceptionally()) {
      started =
          node.autoCreator()
              .findOrCreate(topicName)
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
      topic.partitions().forEach(hosted::lead);
      return hosted;
    }
  }

  private synchronized void attach(C hosted) {
    running = hosted;
    hosted.isCurrent();
  }

  private C notAvailable(Throwable failure) {
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    String sentence = "The " + name + " could not be started: " + cause.getMessage();
    if (cause instanceof ApiException) {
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
    if (now != null) {
      awaitFinish(now);
      now.close();
    }
  }

  private void awaitFinish(C stopping) {
    try {
      stopping.finish().get(FINISH_TIMEOUT_MS, TimeUnit.MILLISECONDS);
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
