package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.ResponseEncoder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PrincipalDeserializationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.EnvelopeResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.EnvelopeRequest;
import org.apache.kafka.common.requests.ResponseHeader;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.controller.QuorumController;

/** Envelope: serves the request that a broker has forwarded, as that broker's client. */
final class EnvelopeHandler implements RequestHandler {

  private final NodeContext context;
  private final QuorumController controller;
  private final Dispatcher forwarded;
  private final RequestDecoder decoder;

  /** By listener name. Guarded by itself. */
  private final Map<String, KafkaPrincipalBuilder> serdes = new HashMap<>();

  /**
   * @param forwarded authorizes and serves the inner requests
   */
  EnvelopeHandler(NodeContext context, QuorumController controller, Dispatcher forwarded) {
    this.context = context;
    this.controller = controller;
    this.forwarded = forwarded;
    this.decoder = new RequestDecoder(forwarded.supportedApis(), forwarded.requestLimits());
  }

  @Override
  public void handle(Request request, Responder responder) {
    Request inner = open(request);
    if (!controller.isActive()) {
      throw Errors.NOT_CONTROLLER.exception();
    }
    Responder enclosing = new Enclosing(inner, responder);
    try {
      forwarded.dispatch(inner, enclosing);
    } catch (RuntimeException e) {
      enclosing.fail(e);
    }
  }

  /** Requests that can be forwarded copy their byte fields, so none keeps the receive buffer. */
  private Request open(Request request) {
    EnvelopeRequest envelope = request.body(EnvelopeRequest.class);
    Peer broker = request.peer();
    try {
      InetSocketAddress address =
          new InetSocketAddress(InetAddress.getByAddress(envelope.clientAddress()), 0);
      Peer client = new Peer(broker.connectionId(), broker.local(), address, broker.listenerName());
      client.setSecurityProtocol(broker.securityProtocol());
      client.setPrincipal(principal(broker.listenerName(), envelope.requestPrincipal()));
      Request inner =
          decoder.decode(envelope.requestData().slice(), client, request.loop(), () -> {});
      if (!inner.apiKey().forwardable) {
        throw new InvalidRequestException(inner.apiKey().name + " cannot be forwarded.");
      }
      return inner;
    } catch (UnknownHostException e) {
      throw new InvalidRequestException("The client address in the envelope is malformed.", e);
    } catch (BadRequestException e) {
      throw new UnsupportedVersionException(e.getMessage(), e);
    }
  }

  private KafkaPrincipal principal(String listener, byte[] serialized) {
    synchronized (serdes) {
      try {
        return serdes
            .computeIfAbsent(listener, context.clients()::principalBuilder)
            .deserialize(serialized);
      } catch (RuntimeException e) {
        throw new PrincipalDeserializationException(
            "The principal in the envelope is malformed.", e);
      }
    }
  }

  /** Puts the response to the inner request into the response to the envelope. */
  private record Enclosing(Request inner, Responder outer) implements Responder {
    @Override
    public void complete(ApiMessage body) {
      try {
        ByteBuffer response = ResponseEncoder.encode(inner, body).position(Integer.BYTES).slice();
        if (isFromStandby(response.duplicate())) {
          // The broker looks only at the envelope to decide whether to find the new controller.
          outer.fail(Errors.NOT_CONTROLLER.exception());
        } else {
          outer.complete(new EnvelopeResponseData().setResponseData(response));
        }
      } catch (RuntimeException unwritable) {
        outer.fail(unwritable);
      }
    }

    private boolean isFromStandby(ByteBuffer response) {
      ResponseHeader.parse(response, inner.apiKey().responseHeaderVersion(inner.version()));
      return AbstractResponse.parseResponse(
              inner.apiKey(), new ByteBufferAccessor(response), inner.version())
          .errorCounts()
          .containsKey(Errors.NOT_CONTROLLER);
    }

    @Override
    public void fail(Throwable cause) {
      Throwable error = Errors.maybeUnwrapException(cause);
      if (!(error instanceof ApiException)) {
        RequestFaults.failed(inner, "was forwarded, and failed with an internal error", error);
        error = Errors.UNKNOWN_SERVER_ERROR.exception();
      }
      try {
        complete(inner.errorResponse(error));
      } catch (RuntimeException unbuildable) {
        outer.fail(unbuildable);
      }
    }

    @Override
    public void none() {
      outer.closeConnection();
    }

    @Override
    public void closeConnection() {
      outer.closeConnection();
    }

    /** The connection is the broker's, and carries the requests of all its clients. */
    @Override
    public void mute(long millis) {}

    @Override
    public void whenAbandoned(Runnable action) {
      outer.whenAbandoned(action);
    }
  }
}
