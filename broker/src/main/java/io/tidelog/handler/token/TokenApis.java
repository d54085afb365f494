package io.tidelog.handler.token;

import io.tidelog.config.ServerSettings;
import io.tidelog.controller.DelegationTokens;
import io.tidelog.controller.TokenShares;
import io.tidelog.handler.common.Background;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.Surroundings;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenResponseData;
import org.apache.kafka.common.message.DescribeDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.CreateDelegationTokenRequest;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.requests.DescribeDelegationTokenRequest;
import org.apache.kafka.common.requests.DescribeDelegationTokenResponse;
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
public final class TokenApis {
  private static final Logger LOG = LoggerFactory.getLogger(TokenApis.class);
  private static final long NO_TIMESTAMP = -1;
  private static final int MAX_RENEWERS = 100;
  private static final int MAX_PRINCIPAL_CHARS = 1_024;
  private static final short FIRST_VERSION_WITH_REQUESTER = 3;

  private final MetadataCache cache;
  private final AccessControl access;
  private final TokenWriter writer;
  private final boolean isForwarded;

  /**
   * Creates the handlers.
   *
   * @param writer is called only if tokens are enabled
   * @param isForwarded whether a broker has forwarded the requests, after checking their listener
   */
  public TokenApis(
      MetadataCache cache, AccessControl access, TokenWriter writer, boolean isForwarded) {
    this.cache = cache;
    this.access = access;
    this.writer = writer;
    this.isForwarded = isForwarded;
  }

  /** The handlers of a broker. A single node also schedules the removal of expired tokens. */
  public static Map<ApiKeys, RequestHandler> handlers(CombinedNode node, Surroundings around) {
    ServerSettings settings = node.cache().settings();
    TokenWriter writer;
    if (node.cluster().isPresent()) {
      writer =
          request ->
              node.cluster()
                  .get()
                  .forward(request, request.body())
                  .thenApply(AbstractResponse::data);
    } else {
      SingleNodeTokens own =
          new SingleNodeTokens(node.controller().delegationTokens(settings, around.clock()));
      if (DelegationTokens.areEnabled(settings)) {
        around
            .scheduler()
            .every(
                settings.number("delegation.token.expiry.check.interval.ms"), own::removeExpired);
      }
      writer = withinShares(node.cache(), own);
    }
    return new TokenApis(node.cache(), node.access(), writer, false).all(around);
  }

  /** A writer that creates only the tokens that fit. For a node that writes the metadata. */
  public static TokenWriter withinShares(MetadataCache cache, TokenWriter writer) {
    TokenShares shares = new TokenShares(cache.limits(), cache::image);
    return request ->
        request.body().data() instanceof CreateDelegationTokenRequestData create
            ? shares.create(
                caller(request), owner(request), renewers(create), () -> writer.write(request))
            : writer.write(request);
  }

  /** The handlers of all four APIs. */
  public Map<ApiKeys, RequestHandler> all(Surroundings around) {
    DelegationTokens tokens = DelegationTokens.readOnly(cache.settings(), around.clock());
    return Map.of(
        ApiKeys.DESCRIBE_DELEGATION_TOKEN,
        (request, responder) ->
            Background.run(
                around.scheduler().lane(Lane.REQUESTS)::execute,
                responder,
                () -> responder.complete(describe(request, tokens))),
        ApiKeys.CREATE_DELEGATION_TOKEN,
        (request, responder) -> responder.completeWhenDone(create(request)),
        ApiKeys.RENEW_DELEGATION_TOKEN,
        this::setExpiry,
        ApiKeys.EXPIRE_DELEGATION_TOKEN,
        this::setExpiry);
  }

  /** A token must not be able to outlive itself by creating or renewing tokens. */
  private Errors check(Request request) {
    SecurityProtocol protocol = request.securityProtocol();
    boolean isAnonymous =
        protocol == SecurityProtocol.PLAINTEXT
            || (protocol == SecurityProtocol.SSL
                && request.principal().equals(KafkaPrincipal.ANONYMOUS));
    if (request.principal().tokenAuthenticated() || (isAnonymous && !isForwarded)) {
      return Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED;
    }
    return DelegationTokens.areEnabled(cache.settings())
        ? Errors.NONE
        : Errors.DELEGATION_TOKEN_AUTH_DISABLED;
  }

  private CompletableFuture<ApiMessage> create(Request request) {
    try {
      checkCreation(request);
    } catch (ApiException rejected) {
      return CompletableFuture.completedFuture(notCreated(request, rejected));
    }
    return writer
        .write(request)
        .handle((body, failure) -> {
          if (failure != null) {
            return notCreated(request, Errors.maybeUnwrapException(failure));
          }
          CreateDelegationTokenResponseData created = (CreateDelegationTokenResponseData) body;
          // QuorumController sets these fields at every version, and the old ones cannot be
          // written then.
          return request.version() < FIRST_VERSION_WITH_REQUESTER
              ? created.setTokenRequesterPrincipalType("").setTokenRequesterPrincipalName("")
              : created;
        });
  }

  private void checkCreation(Request request) {
    KafkaPrincipal owner = owner(request);
    List<KafkaPrincipal> renewers =
        renewers(request.body(CreateDelegationTokenRequest.class).data());
    Errors error = check(request);
    if (error == Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED) {
      throw error.exception();
    }
    if (!owner.equals(caller(request))
        && !access.allows(request, Permission.CREATE_USER_TOKENS, owner.toString())) {
      throw Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED.exception();
    }
    // The record stores "type:name", so a colon in the type would turn it into another principal.
    if (owner.getPrincipalType().isEmpty()
        || owner.getPrincipalType().contains(":")
        || renewers.stream()
            .anyMatch(renewer -> !renewer.getPrincipalType().equals(KafkaPrincipal.USER_TYPE))) {
      throw Errors.INVALID_PRINCIPAL_TYPE.exception();
    }
    error.maybeThrow();
    if (renewers.size() > MAX_RENEWERS
        || Stream.concat(Stream.of(owner, caller(request)), renewers.stream())
            .anyMatch(principal -> principal.toString().length() > MAX_PRINCIPAL_CHARS)) {
      throw Errors.INVALID_REQUEST.exception(
          "A delegation token may have %d renewers, and a principal %d characters."
              .formatted(MAX_RENEWERS, MAX_PRINCIPAL_CHARS));
    }
  }

  /** The response has no field for a message, so the log names a limit that was reached. */
  private static ApiMessage notCreated(Request request, Throwable cause) {
    Errors error = Errors.forException(cause);
    if (error == Errors.INVALID_REQUEST) {
      LOG.info("Rejected {}: {}", request, cause.getMessage());
    }
    return CreateDelegationTokenResponse.prepareResponse(
            request.version(), 0, error, owner(request), request.principal())
        .data();
  }

  static KafkaPrincipal owner(Request request) {
    CreateDelegationTokenRequestData data = request.body(CreateDelegationTokenRequest.class).data();
    return data.ownerPrincipalName() == null || data.ownerPrincipalName().isEmpty()
        ? caller(request)
        : new KafkaPrincipal(
            Objects.requireNonNullElse(data.ownerPrincipalType(), ""), data.ownerPrincipalName());
  }

  static List<KafkaPrincipal> renewers(CreateDelegationTokenRequestData data) {
    return data.renewers().stream()
        .map(renewer -> new KafkaPrincipal(renewer.principalType(), renewer.principalName()))
        .toList();
  }

  private void setExpiry(Request request, Responder responder) {
    short error = check(request).code();
    if (error == Errors.NONE.code()) {
      responder.completeWhenDone(writer.write(request));
    } else if (request.apiKey() == ApiKeys.RENEW_DELEGATION_TOKEN) {
      responder.complete(
          new RenewDelegationTokenResponseData()
              .setErrorCode(error)
              .setExpiryTimestampMs(NO_TIMESTAMP));
    } else {
      responder.complete(
          new ExpireDelegationTokenResponseData()
              .setErrorCode(error)
              .setExpiryTimestampMs(NO_TIMESTAMP));
    }
  }

  private DescribeDelegationTokenResponse describe(Request request, DelegationTokens tokens) {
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
        cache.image().delegationTokens().tokens().values().stream()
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
        || access.allowsQuietly(request, Permission.DESCRIBE_TOKEN, token.tokenId())
        || access.allowsQuietly(request, Permission.DESCRIBE_USER_TOKENS, token.ownerAsString());
  }

  /** A principal builder may return a subclass, which would equal no stored principal. */
  static KafkaPrincipal caller(Request request) {
    KafkaPrincipal principal = request.principal();
    return new KafkaPrincipal(principal.getPrincipalType(), principal.getName());
  }
}
