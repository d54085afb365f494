package io.tidelog.cluster.broker;

import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/** What {@link DirectoryAssignments} needs from its node. No method blocks. */
public interface DirectoryHost {
  long brokerEpoch();

  /** Runs a task after a delay. Tasks run one at a time. */
  void after(long delayMs, Runnable task);

  /** Sends a request to the active controller. The future fails if no response arrives in time. */
  CompletableFuture<AbstractResponse> send(AbstractRequest.Builder<?> request);
}
