package io.tidelog.cluster.net;

import java.io.Closeable;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/** Sends requests to other nodes, in order for each node. Thread-safe. */
public interface Sender extends Closeable {
  /**
   * Sends a request once. The future fails with NetworkException if the connection cannot be made
   * or is lost, with TimeoutException, with AuthenticationException, or with
   * UnsupportedVersionException.
   */
  CompletableFuture<AbstractResponse> send(
      Node node, AbstractRequest.Builder<?> request, long timeoutMs);

  /** Closes the connection to a node, which fails the requests that wait for it. */
  void disconnect(Node node);

  /** Fails the requests that have no response yet. */
  @Override
  void close();
}
