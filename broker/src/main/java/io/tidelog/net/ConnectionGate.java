package io.tidelog.net;

import io.tidelog.protocol.Peer;

/** Decides which connections a listener accepts. Implementations are thread-safe. */
public interface ConnectionGate {
  /**
   * The decision about a new connection.
   *
   * @param delayMs if admitted, how long the listener pauses before it accepts the next connection;
   *     otherwise, how long it waits before it closes this one
   */
  record Verdict(boolean isAdmitted, long delayMs) {}

  /** Whether another connection may be opened. If not, new ones wait in the listen backlog. */
  boolean hasSlot();

  /** Reports that {@link #hasSlot} is false, and that the listener stops accepting. */
  void reportFull();

  /** How many rejected connections may wait to be closed. Each holds a file descriptor. */
  default int maxDelayedRejections() {
    return 1_000;
  }

  /** Sets the action to run, on any thread, whenever {@link #hasSlot} may have become true. */
  void whenSlotFrees(Runnable action);

  /** Judges a connection that was just accepted, and counts it if it is admitted. */
  Verdict admit(Peer peer);

  /** An admitted connection has closed. */
  void closed(Peer peer);
}
