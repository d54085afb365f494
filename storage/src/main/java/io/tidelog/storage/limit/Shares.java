package io.tidelog.storage.limit;

import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;

/**
 * What each client holds of one limit, and who may exceed it.
 *
 * <p>Beyond the limit lies a reserve. A client may borrow a quarter of what the other clients have
 * left of the reserve, but never holds more than the limit. Only loans use the reserve up: state
 * that exceeds the limit for another reason, such as replication, does not.
 *
 * <p>A restart forgets all loans. So that restarts do not add one reserve after another, the
 * reserve shrinks as the state without a holder grows. It never closes: one client can fill a
 * follower.
 *
 * <p>Thread-safe.
 */
final class Shares {
  static final int MAX_ACCOUNTS = 4_096;

  /** The account of the clients that come when there are too many accounts. */
  static final String OTHERS = "all further clients";

  private static final int LOAN_DIVISOR = 4;
  private static final int SMALLEST_RESERVE = 16;

  private final Map<String, Account> accounts = new HashMap<>();
  private long heldByAll;
  private long reserve = SMALLEST_RESERVE;

  /** The sum of {@link #loanOf} over all accounts. */
  private long lent;

  private static final class Account {
    private final String client;
    private long held;

    /** The part of {@link #held} that was added beyond the limit. */
    private long borrowed;

    Account(String client) {
      this.client = client;
    }
  }

  private static long divideUp(long value, int divisor) {
    return -Math.floorDiv(-value, divisor);
  }

  /** Whether a client may add an amount for which the limit has no room. */
  synchronized boolean mayBorrow(
      String client, long amount, long used, long max, long wholeReserve) {
    forgiveLoansUnless(used > max);
    fitReserveTo(used - heldByAll, max, wholeReserve);
    Account account = accountOf(client);
    long excess = Math.min(amount, used - max + amount);
    return amount <= max - account.held
        && account.borrowed + excess <= divideUp(reserve - lent + loanOf(account), LOAN_DIVISOR);
  }

  /** Halves the reserve at twice the limit, again at three times the limit, and so on. */
  private void fitReserveTo(long withoutHolder, long max, long whole) {
    long halvings = Math.max(0, withoutHolder / Math.max(1, max) - 1);
    long fitted =
        Math.max(whole >> Math.min(halvings, Long.SIZE - 1), Math.min(whole, SMALLEST_RESERVE));
    if (fitted != reserve) {
      reserve = fitted;
      lent = 0;
      for (Account account : accounts.values()) {
        lent += loanOf(account);
      }
    }
  }

  /**
   * Changes what a client holds.
   *
   * @param excess the use with this change, minus the limit
   * @param isNew whether the state is new, so that its part beyond the limit is a loan
   * @return the name of the account, which all states of the client can share
   */
  synchronized String add(String client, long delta, long excess, boolean isNew) {
    forgiveLoansUnless(excess > 0);
    Account account = accountOf(client);
    lent -= loanOf(account);
    if (delta < 0) {
      account.borrowed = Math.max(0, account.borrowed + delta);
    } else if (isNew && excess > 0) {
      account.borrowed += Math.min(delta, excess);
    }
    lent += loanOf(account);
    account.held += delta;
    heldByAll += delta;
    if (account.held == 0) {
      accounts.remove(account.client);
    } else {
      accounts.put(account.client, account);
    }
    return account.client;
  }

  private Account accountOf(String client) {
    Account account = accounts.get(client);
    if (account != null) {
      return account;
    }
    return accounts.size() < MAX_ACCOUNTS || client.equals(OTHERS)
        ? new Account(client)
        : accountOf(OTHERS);
  }

  /** Requests in progress can take a client past its share. That must not cost the others. */
  private long loanOf(Account account) {
    return Math.min(account.borrowed, divideUp(reserve, LOAN_DIVISOR));
  }

  private void forgiveLoansUnless(boolean isExceeded) {
    if (lent > 0 && !isExceeded) {
      accounts.values().forEach(account -> account.borrowed = 0);
      lent = 0;
    }
  }

  /** A sentence for the log, with a space before it; empty if no holder is known. */
  synchronized String describe(long used) {
    return accounts.values().stream()
        .max(Comparator.comparingLong(account -> account.held))
        .map(largest ->
            " The largest holder is %s with %d of %d; %d have no known holder."
                .formatted(largest.client, largest.held, used, Math.max(0, used - heldByAll)))
        .orElse("");
  }
}
