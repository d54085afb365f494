package io.tidelog.net;

import io.tidelog.protocol.Peer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/** How one listener encrypts and authenticates its connections. */
public interface ListenerSecurity {
  /**
   * What a connection may use before it has authenticated.
   *
   * @param maxFrameBytes sasl.server.max.receive.size
   * @param timeoutMs tidelog.login.timeout.ms
   * @param failureDelayMs connection.failed.authentication.delay.ms
   */
  record Limits(int maxFrameBytes, long timeoutMs, long failureDelayMs) {}

  /** Threads that keep the steps of logins off the event loops. */
  interface StepRunner {
    /**
     * Queues a step of this client.
     *
     * @param opensHandshake whether it is the first step of a TLS handshake
     * @return removes the step from the queue, unless it has started
     * @throws java.util.concurrent.RejectedExecutionException after shutdown
     */
    Runnable submit(Peer peer, boolean opensHandshake, Runnable step);
  }

  SecurityProtocol protocol();

  Limits limits();

  /** Shared by all listeners of the broker. */
  RejectedLogins rejectedLogins();

  /** Runs TLS handshakes. */
  StepRunner handshakeWorkers();

  /** Runs SASL steps and principal builders, which may block on other servers. */
  StepRunner loginWorkers();

  /** A server engine with the current certificates. Called on a handshake worker. */
  SSLEngine newEngine(Peer peer);

  /**
   * The principal of a connection without SASL. Called on a login worker.
   *
   * @param tls null without TLS
   */
  KafkaPrincipal principal(Peer peer, SSLSession tls);

  /**
   * The SASL state of one connection. Called on its loop.
   *
   * @param tls null without TLS
   */
  Authenticator newAuthenticator(Peer peer, SSLSession tls);
}
