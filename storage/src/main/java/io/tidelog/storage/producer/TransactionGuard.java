package io.tidelog.storage.producer;

/**
 * Ties an append to its transaction verification. The first batch of a transaction may be written
 * only after the coordinator has confirmed that the partition is part of the transaction. The
 * partition issues a guard before the coordinator is asked, and accepts the batch only with that
 * guard. A marker that may end this transaction invalidates the guard, so that a late batch cannot
 * open a hanging transaction.
 */
public final class TransactionGuard {
  /** The guard for an append that needs no verification. */
  public static final TransactionGuard NONE = new TransactionGuard();

  TransactionGuard() {}
}
