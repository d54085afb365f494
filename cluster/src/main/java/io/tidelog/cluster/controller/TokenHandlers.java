package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.controller.DelegationTokens;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.TopicsListener;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateDelegationTokenRequest;
import org.apache.kafka.common.requests.ExpireDelegationTokenRequest;
import org.apache.kafka.common.requests.RenewDelegationTokenRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;

/** CreateDelegationToken, RenewDelegationToken and ExpireDelegationToken. */
final class TokenHandlers {
  private final QuorumController controller;
  private final ControllerImage image;
  private final AccessControl access;

  TokenHandlers(QuorumController controller, ControllerImage image, AccessControl access) {
    this.controller = controller;
    this.image = image;
    this.access = access;
  }

  Map<ApiKeys, RequestHandler> handlers(boolean isForwarded) {
    return Map.of(
        ApiKeys.CREATE_DELEGATION_TOKEN,
        guarded(isForwarded, this::create),
        ApiKeys.RENEW_DELEGATION_TOKEN,
        guarded(
            isForwarded,
            request ->
                controller.renewDelegationToken(
                    Contexts.of(request), request.body(RenewDelegationTokenRequest.class).data())),
        ApiKeys.EXPIRE_DELEGATION_TOKEN,
        guarded(
            isForwarded,
            request ->
                controller.expireDelegationToken(
                    Contexts.of(request),
                    request.body(ExpireDelegationTokenRequest.class).data())));
  }

  /** Only an authenticated client may use these APIs. A broker that forwards has checked that. */
  private RequestHandler guarded(
      boolean isForwarded, Function<Request, CompletableFuture<? extends ApiMessage>> call) {
    return (request, responder) -> {
      SecurityProtocol protocol = request.securityProtocol();
      boolean isAnonymous =
          protocol == SecurityProtocol.PLAINTEXT
              || (protocol == SecurityProtocol.SSL
                  && request.principal().equals(KafkaPrincipal.ANONYMOUS));
      if (request.principal().tokenAuthenticated() || (isAnonymous && !isForwarded)) {
        throw Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED.exception();
      }
      responder.completeWhenDone(image.whenVisible(call.apply(request)));
    };
  }

  private CompletableFuture<? extends ApiMessage> create(Request request) {
    CreateDelegationTokenRequestData body = request.body(CreateDelegationTokenRequest.class).data();
    if (body.ownerPrincipalName() != null && !body.ownerPrincipalName().isEmpty()) {
      String type = body.ownerPrincipalType() == null ? "" : body.ownerPrincipalType();
      String owner = type + ":" + body.ownerPrincipalName();
      KafkaPrincipal requester = request.principal();
      if (!owner.equals(requester.getPrincipalType() + ":" + requester.getName())
          && !access.allows(request, Permission.CREATE_USER_TOKENS, owner)) {
        throw Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED.exception();
      }
      // The record stores "type:name", so a colon in the type would make it another principal.
      if (type.isEmpty() || type.contains(":")) {
        throw Errors.INVALID_PRINCIPAL_TYPE.exception();
      }
    }
    return controller.createDelegationToken(Contexts.of(request), body);
  }

  /** Fills the cache in which QuorumController finds a token by its HMAC. */
  static final class Cache implements TopicsListener {
    private final NodeContext context;
    private final DelegationTokenCache contents = new DelegationTokenCache(List.of());

    Cache(NodeContext context) {
      this.context = context;
    }

    DelegationTokenCache contents() {
      return contents;
    }

    /** Null if tokens are disabled. */
    String secretKey() {
      String key = context.settings().text("delegation.token.secret.key");
      return key == null || key.isEmpty() ? null : key;
    }

    @Override
    public void changed(MetadataDelta delta, MetadataImage image) {
      if (delta.delegationTokenDelta() == null || secretKey() == null) {
        return;
      }
      DelegationTokens signer =
          DelegationTokens.readOnly(context.settings(), context.around().clock());
      delta
          .delegationTokenDelta()
          .changes()
          .forEach(
              (id, token) ->
                  token.ifPresentOrElse(
                      data ->
                          contents.updateCache(signer.withHmac(data.tokenInformation()), Map.of()),
                      () -> contents.removeCache(id)));
    }
  }
}
