package io.tidelog.console.backend;

import io.tidelog.http.HttpException;
import io.tidelog.http.User;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.quota.Quotas;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/**
 * Passes Kafka requests to the broker's dispatcher as a console user, without a socket. The
 * broker's own ACL checks, quotas, validation and audit log apply. Thread-safe.
 */
final class BrokerClient implements AutoCloseable {
  static final int TIMEOUT_MS = 15_000;

  private final Dispatcher dispatcher;
  private final Quotas quotas;
  private final ClientLoop loop = new ClientLoop("tidelog-console-client");

  BrokerClient(Dispatcher dispatcher, Quotas quotas) {
    this.quotas = quotas;
    this.dispatcher = dispatcher;
  }

  boolean supports(ApiKeys api) {
    return dispatcher.supportedApis().supports(api, api.oldestVersion());
  }

  /** Sends a request and waits for its response. The caller checks the error codes in it. */
  <T extends ApiMessage> T send(User user, ApiMessage body, int version, Class<T> responseType) {
    return responseType.cast(
        await(start(user, body, version), ApiKeys.forId(body.apiKey()), TIMEOUT_MS));
  }

  /** Sends a request. Pass the result to {@link #await}. */
  CompletableFuture<ApiMessage> start(User user, ApiMessage body, int version) {
    Request request = request(user, ApiKeys.forId(body.apiKey()), body, (short) version);
    FutureResponder response = new FutureResponder(new CompletableFuture<>());
    try {
      loop.execute(() -> {
        try {
          quotas.meter(request, response, dispatcher);
        } catch (RuntimeException e) {
          response.fail(e);
        }
      });
    } catch (RejectedExecutionException e) {
      throw HttpException.unavailable("The broker is shutting down.");
    }
    return response.body();
  }

  static ApiMessage await(CompletableFuture<ApiMessage> response, ApiKeys api, long timeoutMs) {
    try {
      return response.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      if (Errors.maybeUnwrapException(e) instanceof ApiException rejected) {
        throw error(Errors.forException(rejected), api.name + " failed", rejected.getMessage());
      }
      throw new IllegalStateException(api.name + " failed", e.getCause());
    } catch (TimeoutException e) {
      throw HttpException.unavailable(
          "The broker did not respond to %s within %d ms. The request may still take effect."
              .formatted(api.name, timeoutMs));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HttpException.unavailable("The console is shutting down.");
    }
  }

  private Request request(User user, ApiKeys api, ApiMessage body, short version) {
    RequestHeader header = new RequestHeader(api, version, User.CLIENT_ID, 0);
    try {
      ByteBuffer frame = serialize(header, body);
      return new RequestDecoder(dispatcher.supportedApis())
          .decode(frame, user.peer(), loop, () -> {});
    } catch (BadRequestException e) {
      throw HttpException.badRequest("The broker rejects the request: " + e.getMessage() + ".");
    }
  }

  private static ByteBuffer serialize(RequestHeader header, ApiMessage body) {
    try {
      return RequestUtils.serialize(
          header.data(), header.headerVersion(), body, header.apiVersion());
    } catch (RuntimeException tooLong) {
      throw HttpException.badRequest(
          "The Kafka protocol cannot carry this request: " + tooLong.getMessage() + ".");
    }
  }

  /**
   * Throws unless the code is NONE.
   *
   * @param what the start of the error's sentence
   * @param detail the broker's message; may be null
   */
  static void check(short errorCode, String what, String detail) {
    if (errorCode != Errors.NONE.code()) {
      throw error(Errors.forCode(errorCode), what, detail);
    }
  }

  private static HttpException error(Errors error, String what, String detail) {
    int status =
        switch (error) {
          case TOPIC_AUTHORIZATION_FAILED,
              GROUP_AUTHORIZATION_FAILED,
              CLUSTER_AUTHORIZATION_FAILED,
              TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
              TOPIC_DELETION_DISABLED ->
              403;
          case UNKNOWN_TOPIC_OR_PARTITION, UNKNOWN_TOPIC_ID, GROUP_ID_NOT_FOUND -> 404;
          case TOPIC_ALREADY_EXISTS, NON_EMPTY_GROUP, UNKNOWN_MEMBER_ID, REBALANCE_IN_PROGRESS ->
              409;
          case COORDINATOR_LOAD_IN_PROGRESS,
              COORDINATOR_NOT_AVAILABLE,
              NOT_COORDINATOR,
              NOT_LEADER_OR_FOLLOWER,
              NOT_ENOUGH_REPLICAS,
              NOT_ENOUGH_REPLICAS_AFTER_APPEND,
              KAFKA_STORAGE_ERROR,
              REQUEST_TIMED_OUT,
              UNKNOWN_SERVER_ERROR ->
              503;
          case THROTTLING_QUOTA_EXCEEDED -> 429;
          default -> 400;
        };
    String reason = detail == null || detail.isBlank() ? error.message() : detail.strip();
    return new HttpException(
        status, "%s: %s (%s).".formatted(what, reason.replaceFirst("\\.$", ""), error.name()));
  }

  @Override
  public void close() {
    loop.close();
  }
}
