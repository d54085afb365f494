package io.tidelog.healing;

import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.loss.LossState.End;
import java.util.List;
import java.util.Set;

/**
 * Decides what a replica does about its losses, from its state and the responses of its sources. It
 * has no disk and no clock. {@link Healer} gathers the facts and carries the decisions out.
 *
 * <p>Its invariants: <b>a lost unflushed tail waits for no broker that stays down</b>, and
 * <b>damage is given up in three cases only</b>: an operator asks for it, the topic allows unclean
 * elections, or it was accepted as lost before and every source has reported that it lacks it.
 */
final class HealingRules {
  private HealingRules() {}

  /** Why a source may have records that it has not supplied. */
  enum Silence {
    /** Its broker is up, and may respond the next time. */
    NO_RESPONSE,
    /** Its broker is up, and has responded with an error, as for a failed disk. */
    ERROR,
    /** Its broker has registered after this one, and is fenced. */
    STARTING,
    DOWN,
    /** Another replica has batches that it cannot prove to be the lost ones. */
    UNPROVEN,
    /** The backup or the remote store has not reported that it lacks them. */
    STORED_COPY
  }

  enum Role {
    SOLE,
    LEADER,
    FOLLOWER
  }

  /**
   * What may be lost without waiting for every source.
   *
   * @param requested by an operator; an open range stands for the records after the log's end
   */
  record Consent(List<OffsetRange> requested, boolean allowsUncleanElection) {
    boolean coversEnd() {
      return requested.stream().anyMatch(OffsetRange::isOpen);
    }

    /** As in an unclean election, brokers that are fenced are not waited for. */
    boolean coversAll(Set<Silence> silent) {
      return allowsUncleanElection
          && Set.of(Silence.STARTING, Silence.DOWN, Silence.UNPROVEN).containsAll(silent);
    }
  }

  /**
   * What follows a round. Offsets that are neither given up nor skipped are fetched again later.
   *
   * @param serves whether a log stops waiting for a stored copy to show where it ended
   * @param skips whether no source has the other missing offsets; see {@code skipUnavailable}
   */
  record Verdict(boolean serves, OffsetRanges givesUp, boolean skips) {}

  /** Whether an elected replica leads with what the other replicas have reported, or waits. */
  static boolean mayLead(End end, Set<Silence> silent, Consent consent) {
    boolean waits =
        switch (end) {
          case KNOWN -> silent.contains(Silence.NO_RESPONSE);
          // After a cut of all nodes, the registration of the last one triggers the election.
          case TAIL_LOST ->
              silent.contains(Silence.NO_RESPONSE) || silent.contains(Silence.STARTING);
          case UNKNOWN -> !silent.isEmpty();
        };
    return !waits || consent.coversEnd() || consent.coversAll(silent);
  }

  /** Decides about the offsets that each source was asked for, as far as none has supplied them. */
  static Verdict afterRound(
      Role role, OffsetRanges asked, OffsetRanges accepted, Set<Silence> silent, Consent consent) {
    OffsetRanges allowed =
        OffsetRanges.of(consent.requested.stream().filter(range -> !range.isOpen()).toList());
    if (role == Role.LEADER && consent.coversAll(silent)) {
      allowed = asked;
    } else if (silent.isEmpty()) {
      allowed = allowed.plus(accepted);
    }
    return new Verdict(
        silent.isEmpty() || consent.coversEnd(),
        asked.intersect(allowed),
        role == Role.SOLE && silent.isEmpty());
  }
}
