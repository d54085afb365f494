package io.tidelog.cluster.net;

import java.net.UnknownHostException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * The response of another node, or why there is none.
 *
 * @param response null after a failure
 * @param failure null if there is a response
 */
public record Reply(Node node, AbstractResponse response, Throwable failure) {
  private static final String ADVICE = " Add the principal of the nodes to super.users.";

  /** Sends a request. The future does not fail. */
  public static CompletableFuture<Reply> to(
      Sender sender, Node node, AbstractRequest.Builder<?> request, long timeoutMs) {
    return sender
        .send(node, request, timeoutMs)
        .handle((response, failure) -> new Reply(node, response, failure));
  }

  public boolean has(Errors error) {
    return response != null && response.errorCounts().containsKey(error);
  }

  /** Whether the login or the authorizer failed. Kafka has no error code for ACLs not loaded. */
  public boolean isDenied() {
    return failure instanceof AuthenticationException
        || has(Errors.CLUSTER_AUTHORIZATION_FAILED)
        || has(Errors.UNKNOWN_SERVER_ERROR);
  }

  /** Whether the failure is one that any stopped node causes, and no sign of a wrong setting. */
  public boolean isOutage() {
    return failure instanceof RetriableException
        && !(failure.getCause() instanceof UnknownHostException);
  }

  /** Sentences that name the other node; empty if it accepts this one. */
  public Optional<String> problem() {
    if (failure == null && !isDenied() && !has(Errors.INCONSISTENT_CLUSTER_ID)) {
      return Optional.empty();
    }
    String address = RequestSender.addressOf(node);
    if (failure instanceof AuthenticationException) {
      Throwable cause = failure.getCause() == null ? failure : failure.getCause();
      return Optional.of("The login to " + address + " failed: " + cause.getMessage() + ".");
    }
    if (failure != null) {
      return Optional.of(
          (failure instanceof RetriableException ? "" : address + ": ") + failure.getMessage());
    }
    if (has(Errors.INCONSISTENT_CLUSTER_ID)) {
      return Optional.of(address + " belongs to another cluster: it has another cluster.id.");
    }
    return Optional.of(
        address
            + (has(Errors.CLUSTER_AUTHORIZATION_FAILED)
                ? " denies this node the ClusterAction permission."
                : " rejects this node, most likely because it has not loaded its ACLs.")
            + ADVICE);
  }
}
