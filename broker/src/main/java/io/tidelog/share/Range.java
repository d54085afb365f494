package io.tidelog.share;

import java.util.Objects;

/** Consecutive offsets of a share partition that are alike in all respects. */
final class Range {
  static final long NEVER = Long.MAX_VALUE;

  /** In the order of Kafka's stored codes. */
  enum State {
    AVAILABLE,
    ACQUIRED,
    ACKNOWLEDGED,
    ARCHIVING,
    ARCHIVED;

    boolean isFinished() {
      return this == ACKNOWLEDGED || this == ARCHIVED;
    }

    @SuppressWarnings("EnumOrdinal")
    byte code() {
      return (byte) ordinal();
    }

    /** A state that is never stored, or unknown, must not lose its records. */
    static State ofStored(byte code) {
      return code > ACQUIRED.code() && code <= ARCHIVED.code() ? values()[code] : AVAILABLE;
    }
  }

  /** How far a change has come on its way to the share coordinator. */
  enum Write {
    NONE,
    DUE,
    SENT
  }

  /** The offsets that were first delivered together: Kafka's in-flight batch. */
  record Unit(long first, long last) {}

  long first;
  long last;
  State state;
  int deliveryCount;

  /** Null for offsets between stored ranges, which count as never delivered. */
  Unit unit;

  /** Null unless the range is acquired. */
  String member;

  /** When the lock expires, or the delay of an available range ends. */
  long deadlineMs = NEVER;

  /** Of a state that took effect at once: after an expired lock or a written dead letter. */
  Write stateWrite = Write.NONE;

  /** The state that takes effect when its acknowledgement is stored; otherwise null. */
  State next;

  Write nextWrite = Write.NONE;

  /** The type of the last acknowledgement. */
  byte acknowledgement;

  Range(long first, long last, State state, int deliveryCount, Unit unit) {
    this.first = first;
    this.last = last;
    this.state = state;
    this.deliveryCount = deliveryCount;
    this.unit = unit;
  }

  long size() {
    return last - first + 1;
  }

  boolean isAcquirable() {
    return state == State.AVAILABLE && deadlineMs == NEVER;
  }

  boolean isDelayed() {
    return state == State.AVAILABLE && deadlineMs != NEVER;
  }

  boolean isHeldBy(String someone) {
    return state == State.ACQUIRED && next == null && member.equals(someone);
  }

  boolean isStored() {
    return stateWrite == Write.NONE && next == null;
  }

  void become(State newState) {
    state = newState;
    member = null;
    deadlineMs = NEVER;
  }

  /** Keeps the offsets below this one, and returns the others. */
  Range splitAt(long offset) {
    Range rest = new Range(offset, last, state, deliveryCount, unit);
    rest.member = member;
    rest.deadlineMs = deadlineMs;
    rest.stateWrite = stateWrite;
    rest.next = next;
    rest.nextWrite = nextWrite;
    rest.acknowledgement = acknowledgement;
    last = offset - 1;
    return rest;
  }

  boolean canAbsorb(Range later) {
    return last + 1 == later.first
        && state == later.state
        && deliveryCount == later.deliveryCount
        && deadlineMs == later.deadlineMs
        && isStored()
        && later.isStored()
        && Objects.equals(member, later.member)
        && (state != State.ARCHIVING || acknowledgement == later.acknowledgement)
        && (state.isFinished() || Objects.equals(unit, later.unit));
  }
}
