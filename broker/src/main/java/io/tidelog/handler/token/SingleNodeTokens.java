package io.tidelog.handler.token;

import io.tidelog.controller.DelegationTokens;
import io.tidelog.protocol.Request;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenRequestData;
import org.apache.kafka.common.message.ExpireDelegationTokenResponseData;
import org.apache.kafka.common.message.RenewDelegationTokenRequestData;
import org.apache.kafka.common.message.RenewDelegationTokenResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreateDelegationTokenResponse;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes token changes to the controller of a single node. */
record SingleNodeTokens(DelegationTokens tokens) implements TokenWriter {
  private static final Logger LOG = LoggerFactory.getLogger(SingleNodeTokens.class);

  @Override
  public CompletableFuture<? extends ApiMessage> write(Request request) {
    KafkaPrincipal caller = TokenApis.caller(request);
    ApiMessage body = request.body().data();
    if (body instanceof RenewDelegationTokenRequestData renew) {
      return tokens
          .renew(caller, renew.hmac(), renew.renewPeriodMs())
          .thenApply(new RenewDelegationTokenResponseData()::setExpiryTimestampMs);
    }
    if (body instanceof ExpireDelegationTokenRequestData expire) {
      return tokens
          .expire(caller, expire.hmac(), expire.expiryTimePeriodMs())
          .thenApply(new ExpireDelegationTokenResponseData()::setExpiryTimestampMs);
    }
    CreateDelegationTokenRequestData create = (CreateDelegationTokenRequestData) body;
    return tokens
        .create(
            TokenApis.owner(request), caller, TokenApis.renewers(create), create.maxLifetimeMs())
        .thenApply(token -> created(request, token));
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

  void removeExpired() {
    CompletableFuture<?> unused =
        tokens
            .removeExpired()
            .exceptionally(failure -> {
              LOG.warn(
                  "Could not remove expired delegation tokens: {}",
                  Errors.maybeUnwrapException(failure).getMessage());
              return null;
            });
  }
}
