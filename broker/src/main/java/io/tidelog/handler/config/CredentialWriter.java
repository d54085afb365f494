package io.tidelog.handler.config;

import io.tidelog.protocol.Request;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;

/** Stores the SCRAM credentials that the handler has accepted. */
public interface CredentialWriter {
  /** Returns the result for each user, once this node's metadata shows the changes. */
  CompletableFuture<AlterUserScramCredentialsResponseData> write(
      Request request, AlterUserScramCredentialsRequestData accepted);
}
