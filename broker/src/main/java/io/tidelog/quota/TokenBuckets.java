package io.tidelog.quota;

import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * The buckets of all clients under one kind of quota. Clients choose their ids and addresses, so
 * buckets expire and their number is limited. Not thread-safe.
 */
final class TokenBuckets<K> {
  static final int MAX_BUCKETS = (int) Math.min(50_000, Runtime.getRuntime().maxMemory() >> 14);

  static final long EXPIRY_MS = 3_600_000;

  private final TokenBucket.Policy policy;
  private final Map<K, TokenBucket> byLastUse = new LinkedHashMap<>(16, 0.75f, true);

  TokenBuckets(TokenBucket.Policy policy) {
    this.policy = policy;
  }

  /** The refilled bucket of this key, which is created if necessary. */
  TokenBucket get(K key, double rate, long nowMs) {
    evict(nowMs);
    TokenBucket bucket = byLastUse.get(key);
    if (bucket == null) {
      bucket = new TokenBucket(policy, rate, nowMs);
      byLastUse.put(key, bucket);
      evict(nowMs);
    }
    return bucket.refill(rate, nowMs);
  }

  private void evict(long nowMs) {
    Iterator<TokenBucket> oldestFirst = byLastUse.values().iterator();
    while (oldestFirst.hasNext()) {
      boolean isExpired = nowMs - oldestFirst.next().refilledMs() > EXPIRY_MS;
      if (!isExpired && byLastUse.size() <= MAX_BUCKETS) {
        return;
      }
      oldestFirst.remove();
    }
  }

  void clear() {
    byLastUse.clear();
  }

  int size() {
    return byLastUse.size();
  }
}
