package io.tidelog.cluster.net;

import io.tidelog.broker.node.ClusterHost;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.jspecify.annotations.NullMarked;

/** Sends nothing while a test has paused the node. Callers retry, as after a lost connection. */
@NullMarked
record PausableSender(ClusterHost host, Sender sender) implements Sender {
  @Override
  public CompletableFuture<AbstractResponse> send(
      Node node, AbstractRequest.Builder<?> request, long timeoutMs) {
    return host.isPaused()
        ? CompletableFuture.failedFuture(new NetworkException("This node is paused."))
        : sender.send(node, request, timeoutMs);
  }

  @Override
  public void disconnect(Node node) {
    sender.disconnect(node);
  }

  @Override
  public void close() {
    sender.close();
  }
}
