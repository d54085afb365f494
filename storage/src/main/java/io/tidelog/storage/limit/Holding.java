package io.tidelog.storage.limit;

import java.util.Map;

/**
 * What one piece of state takes of a limit, and the client that holds it: the one that last made it
 * grow. State that was loaded has no holder until a client writes it. Not thread-safe.
 */
public final class Holding {
  private long size;
  private String holder;

  /** Resizes the holding of a key. The map keeps no empty holding, and no older copy of the key. */
  public static <K> void resize(
      Map<K, Holding> holdings, K key, Limit limit, long newSize, String client) {
    Holding known = holdings.remove(key);
    Holding holding = known == null ? new Holding() : known;
    holding.resize(limit, newSize, client);
    if (newSize > 0) {
      holdings.put(key, holding);
    }
  }

  public long size() {
    return size;
  }

  /** Null if it is not known. */
  public String holder() {
    return holder;
  }

  /**
   * Counts the state with a new size, also beyond the limit.
   *
   * @param limit the same in each call
   * @param newSize 0 when the state is gone
   * @param client who wrote the state; null if that is not known
   */
  public void resize(Limit limit, long newSize, String client) {
    if (holder == null && size > 0) {
      holder = limit.adopt(client, size);
    }
    long growth = newSize - size;
    limit.add(growth);
    if (growth > 0 && client != null && !client.equals(holder)) {
      limit.charge(holder, -size);
      holder = limit.charge(client, newSize);
    } else {
      limit.charge(holder, growth);
    }
    size = newSize;
    if (size == 0) {
      holder = null;
    }
  }
}
