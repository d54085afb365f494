package io.tidelog.net;

import io.tidelog.net.Authenticator.Challenge;
import io.tidelog.net.Authenticator.Failure;
import io.tidelog.net.Authenticator.Step;
import io.tidelog.net.Authenticator.Success;
import io.tidelog.protocol.EventLoop.Timeout;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.concurrent.Callable;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates one connection, and decides which of its frames may reach the dispatcher. It keeps
 * the time limits and hands all slow work to worker threads, one task at a time. Only the loop's
 * thread calls it.
 */
final class Login {
  private static final Logger LOG = LoggerFactory.getLogger(Login.class);

  /** As in Kafka. */
  private static final long MIN_REAUTHENTICATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The objects of a SASL exchange, without its messages. */
  private static final int EXCHANGE_BYTES = 4 << 10;

  private enum State {
    /** No frame starts: TLS or a worker is busy, or the login has failed. */
    WAITING,
    /** ApiVersions is dispatched until one succeeds; any other frame starts the SASL exchange. */
    BEFORE_SASL,
    /** Every frame belongs to the SASL exchange. */
    IN_SASL,
    AUTHENTICATED
  }

  /** Continues on the loop with the result of a worker. */
  interface Continuation<T> {
    void accept(T result) throws IOException;
  }

  private final Loop loop;
  private final Connection connection;
  private final FrameReader reader;
  private final Peer peer;
  private final ListenerSecurity security;

  /** Takes the step that waits for a worker out of the queue. */
  private Runnable cancelStep = () -> {};

  private State state = State.WAITING;
  private Authenticator authenticator;

  /** Ends a first login that takes too long, or the delay after a failure. */
  private Timeout timer;

  /** 0 if the session does not expire. */
  private long sessionNanos;

  /** That of the last SASL login, also during a re-authentication. */
  private BooleanSupplier isRevoked = () -> false;

  private long authenticatedAtNanos;
  private boolean hasReauthenticated;
  private long reauthenticatedAtNanos;
  private boolean isClosed;

  /** What the SASL exchange may keep of its messages, and after it the principal's name. */
  private long heapBytes;

  /** Whether a login has started and has neither succeeded nor failed. */
  private boolean isPending;

  private boolean isOnWorker;

  Login(Loop loop, Connection connection, FrameReader reader, ListenerSecurity security) {
    this.loop = loop;
    this.connection = connection;
    this.reader = reader;
    this.peer = connection.peer();
    this.security = security;
    peer.setSecurityProtocol(security.protocol());
  }

  SecurityProtocol protocol() {
    return security.protocol();
  }

  Transport newTransport(SocketChannel socket) {
    return usesTls()
        ? new TlsTransport(socket, loop.tlsBuffers(), this)
        : new SocketTransport(socket);
  }

  /** The connection is set up. */
  void start() {
    imposeLimits();
    startTimer();
    if (!usesTls()) {
      begin(null);
    }
  }

  /** The transport is ready; {@code tls} is null if it is the bare socket. */
  void begin(SSLSession tls) {
    if (protocol() == SecurityProtocol.SASL_PLAINTEXT || protocol() == SecurityProtocol.SASL_SSL) {
      authenticator = security.newAuthenticator(peer, tls);
      state = State.BEFORE_SASL;
    } else {
      offload(
          security.loginWorkers(),
          false,
          () -> security.principal(peer, tls),
          principal -> authenticated(principal, 0));
    }
  }

  /** Whether a frame of this API is an ordinary request, which need not wait for the login. */
  boolean passes(short apiKey) {
    return state == State.AUTHENTICATED
        ? apiKey != ApiKeys.SASL_HANDSHAKE.id
        : state == State.BEFORE_SASL
            && apiKey == ApiKeys.API_VERSIONS.id
            && !peer.knowsApiVersions();
  }

  /** Whether {@link #intercept} may be called. */
  boolean isReady() {
    return state != State.WAITING;
  }

  /**
   * Takes the frame unless it may be dispatched. A frame that does not {@linkplain #passes pass}
   * must wait until all earlier responses are sent.
   *
   * @return whether it took the frame
   */
  boolean intercept(short apiKey, ByteBuffer frame) {
    if (state == State.AUTHENTICATED) {
      return sessionNanos != 0 && interceptInSession(apiKey, frame);
    }
    if (passes(apiKey)) {
      return false;
    }
    evaluate(frame);
    return true;
  }

  /** Runs a step of the TLS handshake on a worker. */
  <T> void runHandshake(boolean isFirst, Callable<T> step, Continuation<T> then) {
    offload(security.handshakeWorkers(), isFirst, step, then);
  }

  /** Called on a handshake worker, since it may reload the certificates. */
  TlsSession newTlsSession() throws IOException {
    return new TlsSession(security.newEngine(peer), peer);
  }

  long heapBytes() {
    return heapBytes;
  }

  /** Whether the client waits for a worker. */
  boolean isBusy() {
    return isOnWorker;
  }

  /** Stays true while the client re-authenticates. */
  boolean hasLoggedIn() {
    return connection.account().isLoggedIn();
  }

  /** Whether an error now means that the login has failed. */
  boolean isUnfinished() {
    return state != State.AUTHENTICATED;
  }

  /** Counts the failure, and logs why the connection closes unless too many logins fail. */
  void rejected(String reason) {
    countFailure();
    if (security.rejectedLogins().admitsLine(peer, loop)) {
      LOG.warn("Closed the connection from {}: {}", peer, reason);
    }
  }

  /** Ends the connection if its user or token has been deleted. */
  void endIfRevoked() {
    if (isRevoked.getAsBoolean()) {
      LOG.info(
          "Closed the connection from {}: the login of {} has been revoked",
          peer,
          OneLine.of(peer.principal().toString()));
      isRevoked = () -> false;
      connection.drainWithoutRecords();
    }
  }

  void close() {
    isClosed = true;
    cancelStep.run();
    cancelTimer();
  }

  /** Counts a login that has started as failed. */
  void countFailure() {
    if (isPending) {
      isPending = false;
      loop.service().events().loginFailed(hasReauthenticated);
    }
  }

  private boolean usesTls() {
    return protocol() == SecurityProtocol.SSL || protocol() == SecurityProtocol.SASL_SSL;
  }

  private boolean interceptInSession(short apiKey, ByteBuffer frame) {
    long now = loop.nanoTime();
    boolean isTooSoon =
        hasReauthenticated && now - reauthenticatedAtNanos < MIN_REAUTHENTICATION_INTERVAL_NANOS;
    if (apiKey == ApiKeys.SASL_HANDSHAKE.id && !isTooSoon) {
      hasReauthenticated = true;
      reauthenticatedAtNanos = now;
      // Only the idle timeout applies: the Java consumer sends the handshake at the end of one poll
      // and its token in the next, however long the program works in between.
      imposeLimits();
      evaluate(frame);
      return true;
    }
    if (now - authenticatedAtNanos < sessionNanos) {
      return false;
    }
    LOG.info(
        "Closed the connection from {}: the session of {} expired, and the client did not re-authenticate",
        peer,
        OneLine.of(peer.principal().toString()));
    state = State.WAITING;
    connection.drain();
    return true;
  }

  private void imposeLimits() {
    isPending = true;
    reader.beginLogin(security.limits().maxFrameBytes());
  }

  private void startTimer() {
    long timeoutMs = security.limits().timeoutMs();
    timer =
        loop.schedule(
            () ->
                connection.lost(
                    new IOException(
                        "the client did not complete the %s login within %d ms (tidelog.login.timeout.ms)"
                            .formatted(protocol(), timeoutMs))),
            timeoutMs);
  }

  private void evaluate(ByteBuffer frame) {
    heapBytes = Math.max(heapBytes, EXCHANGE_BYTES) + 2L * frame.remaining();
    // The receive buffer is reused before the worker runs.
    ByteBuffer copy = ByteBuffer.allocate(frame.remaining()).put(frame).flip();
    state = State.WAITING;
    offload(security.loginWorkers(), false, () -> authenticator.evaluate(copy), this::apply);
  }

  private void apply(Step step) {
    if (step instanceof Failure failure) {
      rejected(failure.reason());
      cancelTimer();
      timer =
          loop.schedule(
              () -> {
                send(failure);
                connection.drain();
              },
              security.limits().failureDelayMs());
      return;
    }
    if (step instanceof Challenge challenge && challenge.rejected() != null) {
      countFailure(); // The client may disconnect without acknowledging the error.
      if (security.rejectedLogins().admitsLine(peer, loop)) {
        LOG.info(
            "Listener {} rejected {} (client {})", peer.listenerName(), challenge.rejected(), peer);
      }
    }
    send(step);
    if (step instanceof Success success) {
      authenticated(success.principal(), success.sessionMs());
      isRevoked = success.isRevoked();
      endIfRevoked(); // The exchange may have read the credential before the deletion.
    } else {
      state = State.IN_SASL;
    }
  }

  private void send(Step step) {
    if (step.response() != null) {
      connection.sendFrame(step.response());
    }
  }

  private void authenticated(KafkaPrincipal principal, long sessionMs) {
    cancelTimer();
    reader.endLogin();
    peer.setPrincipal(principal);
    heapBytes = 2L * principal.getName().length();
    connection.account().loggedIn(principal);
    sessionNanos = TimeUnit.MILLISECONDS.toNanos(sessionMs);
    authenticatedAtNanos = loop.nanoTime();
    state = State.AUTHENTICATED;
    isPending = false;
    loop.service().events().loginSucceeded(hasReauthenticated);
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel();
      timer = null;
    }
  }

  private <T> void offload(
      ListenerSecurity.StepRunner workers,
      boolean opensHandshake,
      Callable<T> work,
      Continuation<T> then) {
    try {
      isOnWorker = true;
      cancelStep = workers.submit(peer, opensHandshake, () -> runOnWorker(work, then));
    } catch (RejectedExecutionException _) {
      failLater("the node is shutting down");
    }
  }

  private <T> void runOnWorker(Callable<T> work, Continuation<T> then) {
    try {
      T result = work.call();
      continueOnLoop(result, then);
    } catch (Throwable e) {
      failLater("authentication failed: " + OneLine.of(e.toString()));
    }
  }

  private void failLater(String reason) {
    continueOnLoop(
        reason,
        message -> {
          throw new IOException(message);
        });
  }

  private <T> void continueOnLoop(T result, Continuation<T> then) {
    try {
      loop.execute(() -> {
        if (isClosed) {
          return;
        }
        isOnWorker = false;
        cancelStep = () -> {}; // It refers to the step's messages.
        try {
          then.accept(result);
          connection.queueTurn();
        } catch (IOException e) {
          connection.lost(e);
        } catch (RuntimeException e) {
          connection.failed(e);
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("The login of {} ended because its listener has stopped", peer);
    }
  }
}
