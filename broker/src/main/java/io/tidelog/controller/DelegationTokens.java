package io.tidelog.controller;

import io.tidelog.config.ServerSettings;
import io.tidelog.metadata.MetadataRecords;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.InstantSource;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import javax.crypto.spec.SecretKeySpec;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.metadata.RemoveDelegationTokenRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.DelegationTokenData;
import org.apache.kafka.security.DelegationTokenManager;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Creates, renews and expires delegation tokens. The metadata log holds everything about a token
 * but its HMAC, which follows from the token id and delegation.token.secret.key. Futures behave
 * like those of {@link Controller}. Thread-safe.
 */
public final class DelegationTokens {
  private static final String SECRET_KEY = "delegation.token.secret.key";
  private static final int REMOVALS_PER_BATCH = 1_000;

  private final ControllerEventQueue queue;
  private final InstantSource clock;
  private final String secret;
  private final long maxLifetimeMs;
  private final long renewPeriodMs;

  /** By token id, so that a search by HMAC need not compute them all again. */
  private final Map<String, byte[]> hmacs = new ConcurrentHashMap<>();

  /** For a broker of a cluster, which only calls {@link #withHmac}: it forwards all changes. */
  public static DelegationTokens readOnly(ServerSettings settings, InstantSource clock) {
    return new DelegationTokens(null, settings, clock);
  }

  DelegationTokens(ControllerEventQueue queue, ServerSettings settings, InstantSource clock) {
    this.queue = queue;
    this.clock = clock;
    this.secret = settings.text(SECRET_KEY);
    this.maxLifetimeMs = settings.number("delegation.token.max.lifetime.ms");
    this.renewPeriodMs = settings.number("delegation.token.expiry.time.ms");
  }

  /**
   * Creates a token.
   *
   * @param lifetimeMs 0 or less for the longest that the broker allows
   */
  public CompletableFuture<DelegationToken> create(
      KafkaPrincipal owner,
      KafkaPrincipal requester,
      List<KafkaPrincipal> renewers,
      long lifetimeMs) {
    return queue.submit(image -> {
      requireSupported(image);

      long nowMs = clock.millis();
      long maxMs = plus(nowMs, atMost(lifetimeMs, maxLifetimeMs));
      long expiryMs = Math.min(maxMs, plus(nowMs, renewPeriodMs));
      TokenInformation token =
          new TokenInformation(
              Uuid.randomUuid().toString(), owner, requester, renewers, nowMs, maxMs, expiryMs);
      return new ControllerResult<>(List.of(record(token, expiryMs)), withHmac(token));
    });
  }

  /** Whether there is a secret key. Without one, no method of an instance may be called. */
  public static boolean areEnabled(ServerSettings settings) {
    String secret = settings.text(SECRET_KEY);
    return secret != null && !secret.isEmpty();
  }

  /**
   * Moves a token's expiry time, and returns the new one.
   *
   * @param periodMs from now; 0 or less for the longest that the broker allows
   */
  public CompletableFuture<Long> renew(KafkaPrincipal renewer, byte[] hmac, long periodMs) {
    return queue.submit(image -> {
      TokenInformation token = find(image, hmac);
      long nowMs = clock.millis();
      requireUnexpired(token, nowMs);
      requireRenewer(token, renewer);
      return expiringAt(token, plus(nowMs, atMost(periodMs, renewPeriodMs)));
    });
  }

  /**
   * Sets a token's expiry time, and returns it.
   *
   * @param periodMs from now; less than 0 removes the token at once
   */
  public CompletableFuture<Long> expire(KafkaPrincipal renewer, byte[] hmac, long periodMs) {
    return queue.submit(image -> {
      TokenInformation token = find(image, hmac);
      long nowMs = clock.millis();
      requireRenewer(token, renewer);
      if (periodMs < 0) {
        return new ControllerResult<>(List.of(removal(token)), nowMs);
      }
      requireUnexpired(token, nowMs);
      return expiringAt(token, plus(nowMs, periodMs));
    });
  }

  /** Removes all expired tokens from the metadata. */
  public CompletableFuture<Void> removeExpired() {
    return queue
        .submit(image -> {
          hmacs.keySet().retainAll(image.delegationTokens().tokens().keySet());
          List<ApiMessageAndVersion> removals = removalsOfExpired(image, clock.millis());
          return new ControllerResult<>(removals, removals.size() == REMOVALS_PER_BATCH);
        })
        .thenCompose(
            hasMore -> hasMore ? removeExpired() : CompletableFuture.completedFuture(null));
  }

  /** The token with its HMAC, which is the password for logging in. */
  public DelegationToken withHmac(TokenInformation token) {
    return new DelegationToken(token, hmac(token.tokenId()));
  }

  private byte[] hmac(String tokenId) {
    return hmacs.computeIfAbsent(
        tokenId,
        id ->
            DelegationTokenManager.createHmac(
                id, new SecretKeySpec(secret.getBytes(StandardCharsets.UTF_8), "HmacSHA512")));
  }

  private TokenInformation find(MetadataImage image, byte[] hmac) {
    requireSupported(image);
    hmacs.keySet().retainAll(image.delegationTokens().tokens().keySet());
    for (DelegationTokenData token : tokens(image)) {
      if (MessageDigest.isEqual(hmac(token.tokenInformation().tokenId()), hmac)) {
        return token.tokenInformation();
      }
    }
    throw Errors.DELEGATION_TOKEN_NOT_FOUND.exception();
  }

  private static void requireSupported(MetadataImage image) {
    if (!image.features().metadataVersionOrThrow().isDelegationTokenSupported()) {
      throw Errors.UNSUPPORTED_VERSION.exception();
    }
  }

  /** As in Kafka, the requester of a token for another owner may see it but not renew it. */
  private static void requireRenewer(TokenInformation token, KafkaPrincipal principal) {
    if (!token.owner().equals(principal) && !token.renewers().contains(principal)) {
      throw Errors.DELEGATION_TOKEN_OWNER_MISMATCH.exception();
    }
  }

  private static void requireUnexpired(TokenInformation token, long nowMs) {
    if (isExpired(token, nowMs)) {
      throw Errors.DELEGATION_TOKEN_EXPIRED.exception();
    }
  }

  private static boolean isExpired(TokenInformation token, long nowMs) {
    return Math.min(token.maxTimestamp(), token.expiryTimestamp()) < nowMs;
  }

  private static List<ApiMessageAndVersion> removalsOfExpired(MetadataImage image, long nowMs) {
    return tokens(image).stream()
        .map(DelegationTokenData::tokenInformation)
        .filter(token -> isExpired(token, nowMs))
        .limit(REMOVALS_PER_BATCH)
        .map(DelegationTokens::removal)
        .toList();
  }

  private static ControllerResult<Long> expiringAt(TokenInformation token, long wantedMs) {
    long expiryMs = Math.min(token.maxTimestamp(), wantedMs);
    return new ControllerResult<>(List.of(record(token, expiryMs)), expiryMs);
  }

  private static ApiMessageAndVersion record(TokenInformation token, long expiryMs) {
    return MetadataRecords.version0(
        new DelegationTokenData(token).toRecord().setExpirationTimestamp(expiryMs));
  }

  private static ApiMessageAndVersion removal(TokenInformation token) {
    return MetadataRecords.version0(new RemoveDelegationTokenRecord().setTokenId(token.tokenId()));
  }

  private static Collection<DelegationTokenData> tokens(MetadataImage image) {
    return image.delegationTokens().tokens().values();
  }

  private static long atMost(long requestedMs, long limitMs) {
    return requestedMs > 0 ? Math.min(requestedMs, limitMs) : limitMs;
  }

  private static long plus(long timeMs, long durationMs) {
    return timeMs > Long.MAX_VALUE - durationMs ? Long.MAX_VALUE : timeMs + durationMs;
  }
}
