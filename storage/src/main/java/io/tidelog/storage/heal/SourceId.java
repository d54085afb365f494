package io.tidelog.storage.heal;

import java.util.List;

/** Names a place that may have a log's lost batches. */
public sealed interface SourceId {
  /** The replica on another broker. */
  record Replica(int brokerId) implements SourceId {}

  /** A copy in an object store. */
  enum Copy implements SourceId {
    BACKUP,
    REMOTE_STORE
  }

  static List<Integer> brokersAmong(List<SourceId> sources) {
    return sources.stream()
        .filter(Replica.class::isInstance)
        .map(source -> ((Replica) source).brokerId)
        .toList();
  }

  /** The number that stands for this source in a broker's reports. */
  default int encode() {
    return this instanceof Replica replica ? replica.brokerId : this == Copy.BACKUP ? -2 : -3;
  }

  static SourceId decode(int number) {
    return number >= 0 ? new Replica(number) : number == -2 ? Copy.BACKUP : Copy.REMOTE_STORE;
  }
}
