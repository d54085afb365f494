package io.tidelog.net;

import java.nio.ByteBuffer;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * The SASL exchange of one connection, from its SaslHandshake request on. It sees whole frames
 * without their length, one at a time, on a worker thread. After a success it expects the handshake
 * of a re-authentication.
 */
public interface Authenticator {
  Step evaluate(ByteBuffer frame);

  /** The result of one frame. */
  sealed interface Step {
    /** The frame to send, without its length; null if there is none. */
    ByteBuffer response();
  }

  /**
   * The exchange continues.
   *
   * @param rejected what was rejected and why, for the log; null unless the challenge is an error
   */
  record Challenge(ByteBuffer response, String rejected) implements Step {}

  /**
   * The client is authenticated.
   *
   * @param sessionMs when it must have re-authenticated; 0 if never
   * @param isRevoked whether its user or token has been deleted since; quick and thread-safe
   */
  record Success(
      ByteBuffer response, KafkaPrincipal principal, long sessionMs, BooleanSupplier isRevoked)
      implements Step {}

  /**
   * The connection must close.
   *
   * @param reason one line for the log, without secrets
   */
  record Failure(ByteBuffer response, String reason) implements Step {}
}
