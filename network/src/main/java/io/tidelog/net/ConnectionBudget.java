package io.tidelog.net;

import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.Peer;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.security.auth.KafkaPrincipal;

/**
 * Adds up the {@linkplain Account accounts} of all connections of a node, and evicts connections to
 * keep their number and their heap within limits. Thread-safe.
 *
 * <p>A client is a principal, the address of an anonymous connection, or before the login an
 * address on one listener. These rules always hold:
 *
 * <ol>
 *   <li>Unfinished logins have their own heap. They take the place of a logged-in connection only
 *       while they are at most an eighth of the connections.
 *   <li>A logged-in connection is evicted only if its client holds the most of what is short.
 *   <li>Of that client's connections, the one that has stalled longest goes first. If none has
 *       stalled, the largest goes, and among equals the newest, so that the others can finish.
 *   <li>A stalled login goes before every other login. Of a client's other logins, those without
 *       progress go first, the longest waiting before a newcomer.
 * </ol>
 *
 * <p>The client is chosen before the connection. The other order would close a slow consumer
 * instead of a client that reads nothing. Among logins that make progress the newest goes, or none
 * would finish when thousands of clients reconnect at once. On a listener without logins, a
 * connection counts as an unfinished login until its first request. A health check or a scrape of
 * metrics counts as one for as long as it is open.
 */
public final class ConnectionBudget {
  /** A client that keeps the node waiting this long has stalled. */
  static final long STALL_NANOS = 1_000_000_000L;

  /** Evicted connections keep their descriptors for a moment. So many may exceed the limit. */
  static final int MAX_CLOSING = 8;

  private static final int LOGINS_SHARE_DIVISOR = 8;

  private final Limit connections;
  private final LongSupplier nanoClock;
  private final Pool logins;
  private final Pool loggedIn;

  /** Evicted connections whose descriptors are still open. */
  private volatile int closing;

  /** The accounts that share one limit of heap. Its collections are guarded by the budget. */
  private static final class Pool {
    final Limit memory;
    final boolean isLoggedIn;

    /** Neither evicted nor closed, the oldest first. */
    final Set<Account> open = new LinkedHashSet<>();

    final Map<String, Client> clients = new HashMap<>();
    volatile int clientCount;

    /** The part of the use that belongs to evicted and closed connections. */
    final AtomicLong leavingBytes = new AtomicLong();

    Pool(Limit memory, boolean isLoggedIn) {
      this.memory = memory;
      this.isLoggedIn = isLoggedIn;
    }

    long openBytes() {
      return memory.used() - leavingBytes.get();
    }

    Client join(String name) {
      Client client = clients.computeIfAbsent(name, same -> new Client(name, this));
      clientCount = clients.size();
      client.accounts++;
      client.open++;
      return client;
    }
  }

  /** The sum of one client's accounts. */
  static final class Client {
    final AtomicLong receiveBytes = new AtomicLong();
    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong leavingBytes = new AtomicLong();
    private final String name;
    private final Pool pool;

    // Guarded by the budget. Accounts count until their descriptors are free.
    private int accounts;
    private int open;

    private Client(String name, Pool pool) {
      this.name = name;
      this.pool = pool;
    }

    boolean isLoggedIn() {
      return pool.isLoggedIn;
    }

    void count(long moreBytes, long moreReceiveBytes, boolean isLeaving) {
      if (moreReceiveBytes != 0) {
        receiveBytes.addAndGet(moreReceiveBytes);
      }
      if (moreBytes != 0) {
        // In this order, so that no thread sees too much in open connections.
        long leaving = isLeaving ? moreBytes : 0;
        pool.leavingBytes.addAndGet(Math.max(0, leaving));
        pool.memory.add(moreBytes);
        pool.leavingBytes.addAndGet(Math.min(0, leaving));
        leavingBytes.addAndGet(leaving);
        bytes.addAndGet(moreBytes);
      }
    }
  }

  /**
   * @param connections counts the open connections, and logs evictions for their number
   * @param memory the heap of logged-in connections
   * @param loginMemory the heap of the others
   * @param nanoClock the clock of the event loops
   */
  public ConnectionBudget(
      Limit connections, Limit memory, Limit loginMemory, LongSupplier nanoClock) {
    this.connections = connections;
    this.nanoClock = nanoClock;
    this.logins = new Pool(loginMemory, false);
    this.loggedIn = new Pool(memory, true);
  }

  /** The open connections. */
  public synchronized List<Peer> peers() {
    return Stream.concat(logins.open.stream(), loggedIn.open.stream()).map(Account::peer).toList();
  }

  /** False while too many evicted connections are still open. */
  public boolean canOpen() {
    return closing < MAX_CLOSING;
  }

  /**
   * Opens the account of a new connection, and evicts one if there are too many then.
   *
   * @param limit names the limit in the log, and says how to raise it
   * @param afterClose runs when the connection's descriptor is free
   */
  public Account open(Peer peer, int maxConnections, Supplier<String> limit, Runnable afterClose) {
    Account account;
    Runnable eviction = () -> {};
    synchronized (this) {
      account = new Account(this, peer, logins.join(strangerOf(peer)), afterClose);
      logins.open.add(account);
      connections.add(1);
      if (logins.open.size() + loggedIn.open.size() > maxConnections) {
        Account victim = worst(logins, client -> client.open, any -> true);
        int loginsShare = Math.max(1, maxConnections / LOGINS_SHARE_DIVISOR);
        if (!hasStalled(victim) && logins.open.size() <= loginsShare) {
          victim = worst(loggedIn, client -> client.open, any -> true);
        }
        eviction = evictForSlot(victim, limit.get());
      }
    }
    eviction.run();
    account.holds(0);
    return account;
  }

  /** Whether {@link #evictStalledLogin} would find a connection. */
  public synchronized boolean hasStalledLogin(Predicate<Peer> among) {
    return stalledLogin(among) != null;
  }

  /** Evicts a login that has stalled, if there is one. */
  public void evictStalledLogin(Predicate<Peer> among, String limit) {
    Runnable eviction;
    synchronized (this) {
      Account victim = stalledLogin(among);
      if (victim == null) {
        return;
      }
      eviction = evictForSlot(victim, limit);
    }
    eviction.run();
  }

  long nanoTime() {
    return nanoClock.getAsLong();
  }

  void logIn(Account account, KafkaPrincipal principal) {
    String name = ClientName.of(principal, account.peer().remote().getAddress());
    synchronized (this) {
      if (account.isLeaving()) {
        return;
      }
      Client before = account.client();
      logins.open.remove(account);
      before.open--;
      before.accounts--;
      account.moveTo(loggedIn.join(name), false);
      loggedIn.open.add(account);
      forgetIfUnused(before);
    }
  }

  /** Evicts connections until the pool of this client is within its limit. */
  void relieve(Client grown) {
    Pool pool = grown.pool;
    if (pool.openBytes() <= pool.memory.max()) {
      return;
    }
    List<Runnable> evictions = new ArrayList<>();
    synchronized (this) {
      while (pool.openBytes() - exemptBytes(pool) > pool.memory.max() && !pool.open.isEmpty()) {
        Account victim = worst(pool, ConnectionBudget::openBytes, account -> account.bytes() > 0);
        if (victim == null) {
          break;
        }
        pool.memory.report(
            "Closed the connection from %s: %s exceed %s (%d). It holds %d bytes, and %s holds %d. Raise the setting and the heap."
                .formatted(
                    victim.peer(),
                    pool.isLoggedIn ? "requests and unsent responses" : "unfinished logins",
                    pool.memory.setting(),
                    pool.memory.max(),
                    victim.bytes(),
                    victim.client().name,
                    openBytes(victim.client())));
        evictions.add(evict(victim));
      }
    }
    evictions.forEach(Runnable::run);
  }

  /**
   * Handlers may keep the requests of a closed connection, and evicting frees none of those. So a
   * client that has left many behind starts no further one.
   */
  boolean admitsRequest(Account account) {
    Client client = account.client();
    Limit memory = client.pool.memory;
    if (!client.isLoggedIn()
        || (client.leavingBytes.get() <= memory.max() / 2
            && (account.bytes() == 0 || client.pool.leavingBytes.get() / 2 <= memory.max()))) {
      return true;
    }
    memory.reject(
        "a request of %s from %s, because closed connections still have requests in progress"
            .formatted(client.name, account.peer()));
    return false;
  }

  /** Whether half of the limit is used, and this client holds at least the average. */
  boolean isAboveShare(Client client) {
    long used = loggedIn.memory.used();
    return used > loggedIn.memory.max() / 2
        && client.isLoggedIn()
        && client.bytes.get() >= used / Math.max(1, loggedIn.clientCount);
  }

  boolean admitsWait(Account account) {
    Limit memory = loggedIn.memory;
    if (!isAboveShare(account.client())) {
      return true;
    }
    memory.report(
        "A fetch of %s from %s does not wait for records: waiting requests would exceed half of %s (%d). Raise the setting and the heap."
            .formatted(account.client().name, account.peer(), memory.setting(), memory.max()));
    return false;
  }

  synchronized void leave(Account account) {
    Client client = account.client();
    if (client.pool.open.remove(account)) {
      client.open--;
      account.moveTo(client, true);
    }
  }

  synchronized void closed(Account account) {
    connections.add(-1);
    if (account.isEvicted()) {
      closing = closing - 1;
    }
    account.client().accounts--;
    forgetIfUnused(account.client());
  }

  synchronized void forgetIfUnused(Client client) {
    if (client.accounts == 0 && client.bytes.get() == 0) {
      client.pool.clients.remove(client.name, client);
      client.pool.clientCount = client.pool.clients.size();
    }
  }

  /** Behind a proxy all share an address. A crowd on one listener must not close the others. */
  private static String strangerOf(Peer peer) {
    return peer.remote().getAddress().getHostAddress() + " on " + peer.listenerName();
  }

  private static long openBytes(Client client) {
    return client.bytes.get() - client.leavingBytes.get();
  }

  /** One response may be larger than the whole limit, as long as its client reads it. */
  private long exemptBytes(Pool pool) {
    long largest = 0;
    for (Account account : pool.isLoggedIn ? pool.open : Set.<Account>of()) {
      if (account.bytes() > Math.max(largest, pool.memory.max()) && !hasStalled(account)) {
        largest = account.bytes();
      }
    }
    return largest;
  }

  private Account stalledLogin(Predicate<Peer> among) {
    Account worst = worst(logins, client -> client.open, account -> among.test(account.peer()));
    return worst != null && hasStalled(worst) ? worst : null;
  }

  private boolean hasStalled(Account account) {
    return account.waitedNanos(nanoTime()) >= STALL_NANOS;
  }

  /** The connection to evict, by the rules of this class; null if none is eligible. */
  private Account worst(Pool pool, ToLongFunction<Client> use, Predicate<Account> isEligible) {
    long now = nanoTime();
    Comparator<Account> byUse = Comparator.comparingLong(each -> use.applyAsLong(each.client()));
    Comparator<Account> byStall =
        Comparator.comparingLong(each -> Math.max(STALL_NANOS - 1, each.waitedNanos(now)));
    Comparator<Account> order =
        (pool.isLoggedIn ? byUse.thenComparing(byStall) : byStall.thenComparing(byUse))
            .thenComparingLong(each -> each.silentNanos(now))
            .thenComparingLong(Account::bytes);
    Account worst = null;
    for (Account account : pool.open) {
      if (isEligible.test(account) && (worst == null || order.compare(account, worst) >= 0)) {
        worst = account;
      }
    }
    return worst;
  }

  private Runnable evictForSlot(Account victim, String limit) {
    Client client = victim.client();
    connections.report(
        "Closed the connection from %s, one of %d %s of %s, to admit another. %s"
            .formatted(
                victim.peer(),
                client.open,
                client.isLoggedIn() ? "connections" : "unfinished logins",
                client.name,
                limit));
    return evict(victim);
  }

  private synchronized Runnable evict(Account victim) {
    leave(victim);
    closing = closing + 1;
    return victim.evict();
  }
}
