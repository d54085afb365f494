package io.tidelog.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/** Checks that a transaction ends the same way in every partition, and as its producer was told. */
final class Outcomes {
  private final Events events;
  private final Set<Entry.Transaction> commitRequested = new HashSet<>();
  private final Set<Entry.Transaction> rejected = new HashSet<>();
  private final Set<Entry.Transaction> version1 = new HashSet<>();
  private final Map<Entry.Transaction, Boolean> isCommitted = new HashMap<>();

  Outcomes(Events events) {
    this.events = events;
  }

  /** A producer with transaction version 1 has begun a transaction. */
  void beganWithVersion1(Entry.Transaction transaction) {
    version1.add(transaction);
  }

  boolean isVersion1(Entry.Transaction transaction) {
    return version1.contains(transaction);
  }

  /** Whether a later transaction of the same version 1 producer may have been aborted. */
  boolean mayShareLaterAbort(Entry.Transaction transaction) {
    return version1.stream()
        .anyMatch(later ->
            later.producerId() == transaction.producerId()
                && later.number() > transaction.number()
                && !isCommitted.getOrDefault(later, false));
  }

  void commitRequested(Entry.Transaction transaction) {
    commitRequested.add(transaction);
  }

  /** Its producer has got an error, and does not repeat the request. */
  void rejected(Entry.Transaction transaction) {
    rejected.add(transaction);
  }

  /** What its application would tell an operator. */
  boolean isCommitted(Entry.Transaction transaction) {
    return isCommitted.getOrDefault(
        transaction, commitRequested.contains(transaction) && !rejected.contains(transaction));
  }

  boolean mayBeCommitted(Entry.Transaction transaction) {
    return isCommitted.getOrDefault(transaction, commitRequested.contains(transaction));
  }

  /**
   * Records an outcome.
   *
   * @param witness the partition that has the marker, or the client that has seen the outcome
   */
  void marked(Entry.Transaction transaction, boolean isCommit, Object witness) {
    events.check(
        !isCommit || commitRequested.contains(transaction),
        "%s commits %s, which its producer did not request",
        witness,
        transaction);
    Boolean before = isCommitted.put(transaction, isCommit);
    events.check(
        before == null || before == isCommit,
        "For %s, %s is %s, unlike before",
        witness,
        transaction,
        isCommit ? "committed" : "aborted");
    if (before == null) {
      events.count(isCommit ? "committed transaction" : "aborted transaction");
    }
  }
}
