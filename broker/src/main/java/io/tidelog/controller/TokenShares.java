package io.tidelog.controller;

import io.tidelog.config.Limits;
import io.tidelog.config.Printable;
import io.tidelog.storage.limit.Limit;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.image.DelegationTokenImage;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.DelegationTokenData;

/**
 * Limits delegation tokens, which any user may create. Together they get a quarter of
 * tidelog.max.metadata.bytes, and a requester gets half of what the others have left of that. The
 * metadata names each token's requester, so a restart changes nothing. Thread-safe.
 */
public final class TokenShares {
  private static final int MAX_TOKENS = 100_000;

  private final Limit limit;
  private final Supplier<MetadataImage> image;

  /** By requester, the bytes of the tokens that the image does not show yet. */
  private final Map<KafkaPrincipal, Long> pending = new HashMap<>();

  /** By requester, the bytes of the tokens in {@link #counted}. */
  private final Map<KafkaPrincipal, Long> stored = new HashMap<>();

  private DelegationTokenImage counted;

  public TokenShares(Limits limits, Supplier<MetadataImage> image) {
    this.limit = limits.metadataBytes();
    this.image = image;
  }

  /**
   * Creates a token if it fits; otherwise the future fails with PolicyViolationException.
   *
   * @param creation its future completes when the image shows the token
   */
  public <T> CompletableFuture<T> create(
      KafkaPrincipal requester,
      KafkaPrincipal owner,
      List<KafkaPrincipal> renewers,
      Supplier<CompletableFuture<T>> creation) {
    long bytes = MetadataSize.token(owner, renewers);
    try {
      reserve(requester, bytes);
    } catch (PolicyViolationException rejected) {
      return CompletableFuture.failedFuture(rejected);
    }
    return CompletableFuture.completedFuture(null)
        .thenCompose(now -> creation.get())
        .whenComplete((created, failure) -> release(requester, bytes));
  }

  private synchronized void reserve(KafkaPrincipal requester, long bytes) {
    recount();
    long own = stored.getOrDefault(requester, 0L) + pending.getOrDefault(requester, 0L);
    long forAll = Math.min(limit.ceiling() / 4, (long) MAX_TOKENS * MetadataSize.TOKEN_BYTES);
    long others = sum(stored) + sum(pending) - own;
    if (own + bytes > (forAll - others) / 2) {
      throw new PolicyViolationException(
          limit.report(
              "Rejected a delegation token from %s: it would exceed the requester's part of %s (%d). Its tokens take %d bytes, those of others %d, and all may take %d. Expire tokens, or raise the setting and the heap."
                  .formatted(
                      Printable.of(requester.toString()),
                      limit.setting(),
                      limit.ceiling(),
                      own,
                      others,
                      forAll)));
    }
    pending.merge(requester, bytes, Long::sum);
  }

  private synchronized void release(KafkaPrincipal requester, long bytes) {
    pending.computeIfPresent(requester, (same, all) -> all == bytes ? null : all - bytes);
  }

  @SuppressWarnings("ReferenceEquality") // Equality would compare all tokens.
  private void recount() {
    DelegationTokenImage now = image.get().delegationTokens();
    if (now != counted) {
      counted = now;
      stored.clear();
      for (DelegationTokenData data : now.tokens().values()) {
        TokenInformation token = data.tokenInformation();
        stored.merge(
            token.tokenRequester(), MetadataSize.token(token.owner(), token.renewers()), Long::sum);
      }
    }
  }

  private static long sum(Map<KafkaPrincipal, Long> bytes) {
    return bytes.values().stream().mapToLong(Long::longValue).sum();
  }
}
