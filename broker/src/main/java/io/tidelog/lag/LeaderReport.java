package io.tidelog.lag;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Reader;
import io.tidelog.feature.JsonCall;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What a node tells a group's coordinator.
 *
 * @param logs of the wanted partitions that it leads
 * @param readers those of the inquiry's callers; without an inquiry, those that skipped offsets
 * @param seekers the clients that have looked for the inquiry's group
 */
record LeaderReport(
    List<Log> logs, List<Reader> readers, List<GroupFacts.Failure> errors, List<Caller> seekers) {

  static final JsonCall<Query, LeaderReport> CALL =
      new JsonCall<>(
          "tidelog.group-logs", Permission.CLUSTER_ACTION, Query.class, LeaderReport.class);

  /** A partition. Its records are read only if there is an offset. */
  record Wanted(String topic, int partition, @Nullable Long offset) {
    Wanted {
      Objects.requireNonNull(topic);
    }
  }

  /**
   * Asks for all that a node knows about one group's clients.
   *
   * @param skipsCrc whether to read only the headers of batches
   */
  record Inquiry(String group, List<Caller> callers, boolean skipsCrc) {
    Inquiry {
      Objects.requireNonNull(group);
      callers = List.copyOf(callers);
    }
  }

  record Query(List<Wanted> wanted, @Nullable Inquiry inquiry) {
    Query {
      wanted = List.copyOf(wanted);
    }
  }

  record Log(Wanted wanted, LogFacts facts) {}
}
