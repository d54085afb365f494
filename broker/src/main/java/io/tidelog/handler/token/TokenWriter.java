package io.tidelog.handler.token;

import io.tidelog.protocol.Request;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Makes the change of a Create-, Renew- or ExpireDelegationToken request that has passed the
 * checks.
 */
public interface TokenWriter {
  /** Returns the body of the response, once this node's metadata shows the change. */
  CompletableFuture<? extends ApiMessage> write(Request request);
}
