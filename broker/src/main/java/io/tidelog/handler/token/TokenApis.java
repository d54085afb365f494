package io.tidelog.handler.token;

import io.tidelog.controller.DelegationTokens;
import io.tidelog.handler.common.Background;
import io.tidelog.handler.common.ForwardingHandler;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.Permission;
import io.tidelog.store.Scheduler;
import io.tidelog.store.Surroundings;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateDelegationTokenRequest;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.requests.DescribeDelegationTokenRequest;
import org.apache.kafka.common.requests.DescribeDelegationTokenResponse;
import org.apache.kafka.common.requests.ExpireDelegationTokenRequest;
import org.apache.kafka.common.requests.RenewDelegationTokenRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.metadata.DelegationTokenData;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * CreateDelegationToken, RenewDelegationToken, ExpireDelegationToken and DescribeDelegationToken.
 */
public final class TokenApis implements RequestHandler {
  private static final Logger LOG = LoggerFactory.getLogger(TokenApis.class);
  private static final long NO_TIMESTAMP = -1;

  private final CombinedNode node;
  private final Scheduler scheduler;

  /** Null without delegation.token.secret.key. */
  private final DelegationTokens tokens;

  private TokenApis(CombinedNode node, Surroundings around) {
    this.node = node;
    this.scheduler = around.scheduler();
    String secret = node.cache().settings().text("delegation.token.secret.key");
    if (secret == null || secret.isEmpty()) {
      this.tokens = null;
    } else if (node.cluster().isPresent()) {
      this.tokens = DelegationTokens.readOnly(node.cache().settings(), around.clock());
    } else {
      this.tokens = node.controller().delegationTokens(node.cache().settings(), around.clock());
    }
  }

  /** Creates the handlers. If tokens are enabled, it also schedules the removal of expired ones. */
  public static Map<ApiKeys, RequestHandler> handlers(CombinedNode node, Surroundings around) {
    TokenApis apis = new TokenApis(node, around);
    if (apis.tokens != null && node.cluster().isEmpty()) {
      long periodMs = node.cache().settings().number("delegation.token.expiry.check.interval.ms");
      around.scheduler().every(periodMs, apis::removeExpired);
    }
    return Map.of(
        ApiKeys.CREATE_DELEGATION_TOKEN, apis,
        ApiKeys.RENEW_DELEGATION_TOKEN, apis,
        ApiKeys.EXPIRE_DELEGATION_TOKEN, apis,
        ApiKeys.DESCRIBE_DELEGATION_TOKEN, apis);
  }

  private void removeExpired() {
    CompletableFuture<?> unused =
        tokens
            .removeExpired()
            .exceptionally(
                failure -> {
                  LOG.warn(
                      "Could not remove expired delegation tokens: {}",
                      Errors.maybeUnwrapException(failure).getMessage());
                  return null;
                });
  }

  @Override
  public void handle(Request request, Responder responder) {
    if (node.cluster().isPresent()
        && request.apiKey().forwardable
        && check(request) == Errors.NONE) {
      new ForwardingHandler(node.cluster().get()).handle(request, responder);
      return;
    }
    switch (request.apiKey()) {
      case CREATE_DELEGATION_TOKEN -> responder.completeWhenDone(create(request));
      case RENEW_DELEGATION_TOKEN -> responder.completeWhenDone(renew(request));
      case EXPIRE_DELEGATION_TOKEN -> responder.completeWhenDone(expire(request));
      default ->
          Background.run(
              scheduler::execute, responder, () -> responder.complete(describe(request)));
    }
  }

  /** A token must not be able to outlive itself by creating or renewing tokens. */
  private static boolean isAuthenticatedWithoutToken(Request request) {
    SecurityProtocol protocol = request.securityProtocol();
    return !request.principal().tokenAuthenticated()
        && protocol != SecurityProtocol.PLAINTEXT
        && !(protocol == SecurityProtocol.SSL
            && request.principal().equals(KafkaPrincipal.ANONYMOUS));
  }

  private Errors check(Request request) {
    if (!isAuthenticatedWithoutToken(request)) {
      return Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    return tokens == null ? Errors.DELEGATION_TOKEN_AUTH_DISABLED : Errors.NONE;
  }

  private CompletableFuture<ApiMessage> create(Request request) {
    CreateDelegationTokenRequestData data = request.body(CreateDelegationTokenRequest.class).data();
    KafkaPrincipal requester = caller(request);
    KafkaPrincipal owner =
        data.ownerPrincipalName() == null || data.ownerPrincipalName().isEmpty()
            ? requester
            : new KafkaPrincipal(
                data.ownerPrincipalType() == null ? "" : data.ownerPrincipalType(),
                data.ownerPrincipalName());
    List<KafkaPrincipal> renewers =
        data.renewers().stream()
            .map(renewer -> new KafkaPrincipal(renewer.principalType(), renewer.principalName()))
            .toList();
    Errors error = checkCreation(request, owner, renewers);
    if (error != Errors.NONE) {
      return CompletableFuture.completedFuture(notCreated(request, owner, error));
    }
    return tokens
        .create(owner, requester, renewers, data.maxLifetimeMs())
        .handle(
            (token, failure) ->
                failure == null
                    ? created(request, token)
                    : notCreated(request, owner, toError(request, failure)));
  }

  private Errors checkCreation(
      Request request, KafkaPrincipal owner, List<KafkaPrincipal> renewers) {
    if (!isAuthenticatedWithoutToken(request)) {
      return Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    if (!owner.equals(caller(request))
        && !node.access().allows(request, Permission.CREATE_USER_TOKENS, owner.toString())) {
      return Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED;
    }
    // The record stores "type:name", so a colon in the type would turn it into another principal.
    if (owner.getPrincipalType().isEmpty()
        || owner.getPrincipalType().contains(":")
        || renewers.stream()
            .anyMatch(renewer -> !renewer.getPrincipalType().equals(KafkaPrincipal.USER_TYPE))) {
      return Errors.INVALID_PRINCIPAL_TYPE;
    }
    return check(request);
  }

  private static ApiMessage created(Request request, DelegationToken token) {
    TokenInformation info = token.tokenInfo();
    return CreateDelegationTokenResponse.prepareResponse(
            request.version(),
            0,
            Errors.NONE,
            info.owner(),
            info.tokenRequester(),
            info.issueTimestamp(),
            info.expiryTimestamp(),
            info.maxTimestamp(),
            info.tokenId(),
            ByteBuffer.wrap(token.hmac()))
        .data();
  }

  private static ApiMessage notCreated(Request request, KafkaPrincipal owner, Errors error) {
    return CreateDelegationTokenResponse.prepareResponse(
            request.version(), 0, error, owner, request.principal())
        .data();
  }

  /** The response has no field for a message, so the log names a limit that was reached. */
  private static Errors toError(Request request, Throwable failure) {
    Throwable cause = Errors.maybeUnwrapException(failure);
    if (cause instanceof ApiException) {
      LOG.info("Rejected {}: {}", request, cause.getMessage());
    }
    return Errors.forException(cause);
  }

  private CompletableFuture<ApiMessage> renew(Request request) {
    RenewDelegationTokenRequestData data = request.body(RenewDelegationTokenRequest.class).data();
    RenewDelegationTokenResponseData body = new RenewDelegationTokenResponseData();
    Errors error = check(request);
    return error == Errors.NONE
        ? tokens
            .renew(caller(request), data.hmac(), data.renewPeriodMs())
            .thenApply(body::setExpiryTimestampMs)
        : CompletableFuture.completedFuture(
            body.setErrorCode(error.code()).setExpiryTimestampMs(NO_TIMESTAMP));
  }

  private CompletableFuture<ApiMessage> expire(Request request) {
    ExpireDelegationTokenRequestData data = request.body(ExpireDelegationTokenRequest.class).data();
    ExpireDelegationTokenResponseData body = new ExpireDelegationTokenResponseData();
    Errors error = check(request);
    return error == Errors.NONE
        ? tokens
            .expire(caller(request), data.hmac(), data.expiryTimePeriodMs())
            .thenApply(body::setExpiryTimestampMs)
        : CompletableFuture.completedFuture(
            body.setErrorCode(error.code()).setExpiryTimestampMs(NO_TIMESTAMP));
  }

  private DescribeDelegationTokenResponse describe(Request request) {
    Errors error = check(request);
    if (error != Errors.NONE) {
      return new DescribeDelegationTokenResponse(request.version(), 0, error);
    }
    DescribeDelegationTokenRequestData data =
        request.body(DescribeDelegationTokenRequest.class).data();
    Set<KafkaPrincipal> owners =
        data.owners() == null
            ? null
            : data.owners().stream()
                .map(owner -> new KafkaPrincipal(owner.principalType(), owner.principalName()))
                .collect(Collectors.toSet());
    List<DelegationToken> visible =
        node.cache().image().delegationTokens().tokens().values().stream()
            .map(DelegationTokenData::tokenInformation)
            .filter(token -> owners == null || involvesAny(token, owners))
            .filter(token -> isVisible(request, token))
            .sorted(Comparator.comparingLong(TokenInformation::issueTimestamp))
            .map(tokens::withHmac)
            .toList();
    return new DescribeDelegationTokenResponse(request.version(), 0, Errors.NONE, visible);
  }

  private static boolean involvesAny(TokenInformation token, Set<KafkaPrincipal> principals) {
    return principals.contains(token.owner())
        || principals.contains(token.tokenRequester())
        || token.renewers().stream().anyMatch(principals::contains);
  }

  private boolean isVisible(Request request, TokenInformation token) {
    return token.ownerOrRenewer(caller(request))
        || node.access().allowsQuietly(request, Permission.DESCRIBE_TOKEN, token.tokenId())
        || node.access()
            .allowsQuietly(request, Permission.DESCRIBE_USER_TOKENS, token.ownerAsString());
  }

  /** A principal builder may return a subclass, which would equal no stored principal. */
  private static KafkaPrincipal caller(Request request) {
    KafkaPrincipal principal = request.principal();
    return new KafkaPrincipal(principal.getPrincipalType(), principal.getName());
  }
}
