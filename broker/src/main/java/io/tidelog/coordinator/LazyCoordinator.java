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
 * A coordinator that runs from its first need on: then its topic is created if it is missing, the
 * coordinator is started, and it loads what the logs hold. When the topic is deleted the next need
 * starts another.
 *
 * @param <C> the coordinator while it runs
 */
public final class LazyCoordinator<C extends LazyCoordinator.Hosted> implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(LazyCoordinator.class);
  private static final long FINISH_PATIENCE_MS = 5_000;
  private static final long STOP_PATIENCE_MS = 10_000;

  /** One run of a coordinator over one topic. */
  public interface Hosted {

    /** It is the one that runs now; no change of metadata is heard of before this returns. */
    default void isCurrent() {}

    /** Has it load what a partition holds, and serve it. */
    void lead(Partition partition);

    /** Done when all partitions are served, or when it takes so long that clients should know. */
    CompletableFuture<Void> settled();

    /** Takes no more changes of metadata; done when what was asked before is written. */
    CompletableFuture<?> finish();

    /** Ends it. Requests that still wait fail. */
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

  /** Null, or failed, if the next call is to start a coordinator. */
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
   * Done when it can be asked. Starts what is needed for it. Fails with
   * CoordinatorNotAvailableException if it cannot be started.
   */
  public synchronized CompletableFuture<C> started() {
    if (closed) {
      return CompletableFuture.failedFuture(
          new CoordinatorNotAvailableException("the broker is stopping"));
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

  /** Whether there is anything that it could have to say. */
  public boolean hasTopic() {
    return node.cache().find(topicName).isPresent();
  }

  /** The one that runs; null if none does. */
  public synchronized C current() {
    return running;
  }

  /** On the executor, so that one start is over before the next. */
  private C start(Topic topic) {
    synchronized (lifecycle) {
      stop();
      if (closed) {
        throw new CoordinatorNotAvailableException("the broker is stopping");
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
      LOG.error("{}. The next request tries again", sentence);
    } else {
      LOG.error("{}. The next request tries again", sentence, cause);
    }
    throw new CoordinatorNotAvailableException(sentence, cause);
  }

  /** Without its topic a coordinator is of no use: the next request starts another. */
  public synchronized void deleted(Topic topic) {
    if (topic.name().equals(topicName)) {
      started = null;
    }
  }

  /** Fails the calls under way and ends all threads. */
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
      if (!executor.awaitTermination(STOP_PATIENCE_MS, TimeUnit.MILLISECONDS)) {
        LOG.error("The thread {} did not end within {} ms", threadName, STOP_PATIENCE_MS);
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
      stopping.finish().get(FINISH_PATIENCE_MS, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("The {} stops although it has not finished: {}", name, e.toString());
    }
  }
}
