package io.tidelog.quota;

import static org.apache.kafka.common.quota.ClientQuotaEntity.CLIENT_ID;
import static org.apache.kafka.common.quota.ClientQuotaEntity.USER;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.image.ClientQuotasImage;

/**
 * The values of one quota for all users and client ids, with Kafka's precedence: the user's own
 * entries, then the default user's, then those without a user. Within each, the client id comes
 * first, then the default client id, then the entry without a client id. Immutable.
 */
final class QuotaRules {
  private static final int MAX_KEY_CHARS = 100;

  /** The key null is the default user. */
  private final Map<String, OfUser> byUser = new HashMap<>();

  private final OfUser withoutUser = new OfUser();

  /**
   * The clients that share a bucket.
   *
   * @param user null for all users
   * @param clientId null for all client ids
   */
  record Group(String user, String clientId) {}

  /**
   * @param rate units per second, for the whole group
   */
  record Limit(Group group, double rate) {}

  /**
   * @param quota such as producer_byte_rate
   */
  QuotaRules(ClientQuotasImage image, String quota) {
    image
        .entities()
        .forEach((entity, values) -> {
          Double rate = values.quotas().get(quota);
          if (rate != null && rate > 0) {
            add(entity.entries(), rate);
          }
        });
  }

  private void add(Map<String, String> entity, double rate) {
    OfUser entries =
        entity.containsKey(USER)
            ? byUser.computeIfAbsent(entity.get(USER), user -> new OfUser())
            : withoutUser;
    if (entity.containsKey(CLIENT_ID)) {
      entries.byClientId.put(entity.get(CLIENT_ID), rate);
    } else if (entity.containsKey(USER)) {
      entries.withoutClientId = rate;
    }
  }

  boolean isEmpty() {
    return byUser.isEmpty() && withoutUser.byClientId.isEmpty();
  }

  /** Null if the client has no such quota. */
  Limit find(String user, String clientId) {
    Limit limit = find(byUser.get(user), user, clientId);
    if (limit == null) {
      limit = find(byUser.get(null), user, clientId);
    }
    return limit == null ? find(withoutUser, null, clientId) : limit;
  }

  private static Limit find(OfUser entries, String user, String clientId) {
    if (entries == null) {
      return null;
    }
    // As in Kafka, not even the default client id matches a client that has none.
    Double rate =
        clientId.isEmpty()
            ? null
            : entries.byClientId.getOrDefault(clientId, entries.byClientId.get(null));
    if (rate != null) {
      return new Limit(new Group(user, shorten(clientId)), rate);
    }
    return entries.withoutClientId == null
        ? null
        : new Limit(new Group(user, null), entries.withoutClientId);
  }

  /** A client id may have 32 KB, which is too much to keep for each bucket. */
  private static String shorten(String clientId) {
    return clientId.length() <= MAX_KEY_CHARS
        ? clientId
        : clientId.substring(0, MAX_KEY_CHARS) + clientId.hashCode();
  }

  private static final class OfUser {
    /** The key null is the default client id. */
    private final Map<String, Double> byClientId = new HashMap<>();

    private Double withoutClientId;
  }
}
