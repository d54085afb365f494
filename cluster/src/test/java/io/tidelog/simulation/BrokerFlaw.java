package io.tidelog.simulation;

import java.util.EnumSet;
import java.util.List;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * Mistakes that are put into the brokers from outside, by changing their messages or their state.
 */
@SuppressWarnings("ImmutableEnumChecker") // the set is never changed
enum BrokerFlaw implements Flaw {
  /** A leader never learns where a follower's log has diverged. */
  IGNORES_DIVERGENCE(Fault.ISOLATION, Fault.ELECTION) {
    @Override
    public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
      if (request instanceof FetchRequestData fetch) {
        fetch
            .topics()
            .forEach(topic -> topic.partitions().forEach(each -> each.setLastFetchedEpoch(-1)));
      }
      return request;
    }
  },

  ACKNOWLEDGES_BEFORE_THE_COMMIT(Fault.STALLED_FETCHES) {
    @Override
    public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
      return request instanceof ProduceRequestData produce
          ? produce.duplicate().setAcks((short) 1)
          : request;
    }
  },

  /** The controller never hears of a directory that has failed. */
  HIDES_A_FAILED_DIRECTORY(Fault.FAILING_DISK) {
    @Override
    public ApiMessage onRequest(BrokerProcess sender, ApiMessage request) {
      if (request instanceof BrokerHeartbeatRequestData heartbeat) {
        heartbeat.setOfflineLogDirs(List.of());
      } else if (request instanceof AssignReplicasToDirsRequestData assignments) {
        assignments.directories().removeIf(directory -> directory.id().equals(DirectoryId.LOST));
      }
      return request;
    }
  };

  private final EnumSet<Fault> faults;

  BrokerFlaw(Fault first, Fault... more) {
    this.faults = EnumSet.of(first, more);
  }

  /** Has only the faults that show this flaw, so that few seeds are enough. */
  Scenario scenario(long seed) {
    return new Scenario(seed, 3, false, 4000, false, false, -1, 900, faults);
  }
}
