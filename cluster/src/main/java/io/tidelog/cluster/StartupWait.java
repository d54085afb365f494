package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.storage.pace.LogInterval;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.common.utils.Time;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Startup's waits for other nodes. They say what they wait for, and end when the node is stopped.
 */
final class StartupWait {
  private static final Logger LOG = LoggerFactory.getLogger(StartupWait.class);

  private static final long POLL_MS = 50;
  private static final long EXPLANATION_MS = 250;
  private static final long FIRST_WARNING_MS = 3000;
  private static final long WARNING_INTERVAL_MS = 15_000;

  private final ClusterHost host;
  private final Time time;
  private String reason = "";
  private final LogInterval warnings = new LogInterval(WARNING_INTERVAL_MS);

  StartupWait(ClusterHost host, Time time) {
    this.host = host;
    this.time = time;
  }

  /** Sets what the following waits are for, such as "the controller quorum at HOST:PORT". */
  void expect(String subject) {
    warnings.dueAt(nowMs() + FIRST_WARNING_MS);
    explain(subject, "");
  }

  /** Like {@link #expect}, but keeps the time of the next warning. */
  void explain(String subject, String problem) {
    reason =
        ("Node " + host.cluster().nodeId() + " is waiting for " + subject + ". " + problem).trim();
    host.waiting(reason);
  }

  /** Waits for a future that does not fail, and keeps the explanation current. */
  <T> T await(CompletableFuture<T> future, String subject, Supplier<String> problem)
      throws BrokerStartException {
    expect(subject);
    while (!future.isDone()) {
      explain(subject, problem.get());
      await(future, nowMs() + EXPLANATION_MS);
    }
    return await(future);
  }

  /** Waits for a future that does not fail. */
  <T> T await(CompletableFuture<T> future) throws BrokerStartException {
    return await(future, Long.MAX_VALUE);
  }

  /** Returns null at the deadline. */
  private <T> T await(CompletableFuture<T> future, long deadlineMs) throws BrokerStartException {
    while (nowMs() < deadlineMs) {
      if (host.fault().isDone()) {
        throw BrokerStartException.of(StartupError.JOIN_FAILED, host.fault().join());
      }
      if (host.isCancelled()) {
        throw cancelled();
      }
      if (warnings.tryLog(nowMs())) {
        LOG.warn(reason);
      }
      try {
        return host.around().platform().await(future, POLL_MS);
      } catch (TimeoutException notYet) {
        continue;
      } catch (ExecutionException e) {
        throw new IllegalStateException(e.getCause());
      } catch (InterruptedException e) {
        // The status stays cleared: it would close the files that shutdown must still sync.
        throw cancelled();
      }
    }
    return null;
  }

  void pause(long millis) throws BrokerStartException {
    await(new CompletableFuture<Void>(), nowMs() + millis);
  }

  long nowMs() {
    return time.hiResClockMs();
  }

  private BrokerStartException cancelled() {
    return BrokerStartException.of(StartupError.JOIN_FAILED, "Startup was stopped. " + reason);
  }
}
