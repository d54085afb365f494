package io.tidelog.cli.groups;

import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.Lag;
import io.tidelog.storage.text.Span;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** Adds a group's deleted offsets and its lag in time to rows, as far as they are known. */
final class Backlog {
  private final Map<TopicPartition, Long> deleted = new HashMap<>();
  private final Map<TopicPartition, Long> lagsMs = new HashMap<>();
  private final @Nullable Long oldestMs;
  private final @Nullable Long commitAgoMs;
  private final Output output;

  Backlog(Lag lag, Map<TopicPartition, Long> starts, @Nullable GroupAges ages, Output output) {
    this.output = output;
    this.commitAgoMs = ages == null ? null : ages.commitAgoMs();
    lag.committed()
        .forEach((partition, offset) -> {
          if (offset < starts.getOrDefault(partition, offset)) {
            deleted.put(partition, starts.get(partition) - offset);
          }
        });
    if (ages != null) {
      ages.partitions()
          .forEach(
              one -> lagsMs.put(new TopicPartition(one.topic(), one.partition()), one.lagMs()));
    }
    this.oldestMs = GroupAges.oldest(lag.committed().keySet().stream().map(lagsMs::get).toList());
  }

  Row addTotals(Row row) {
    add(row, deleted.values().stream().reduce(Long::sum).orElse(null), oldestMs);
    if (commitAgoMs == null) {
      return row;
    }
    return output.isForReading()
        ? row.with("lastCommit", Span.of(commitAgoMs) + " ago")
        : row.with("commitAgoMs", commitAgoMs);
  }

  Row add(Row row, TopicPartition partition) {
    return add(row, deleted.get(partition), lagsMs.get(partition));
  }

  private Row add(Row row, @Nullable Long gone, @Nullable Long lagMs) {
    if (gone != null) {
      row.with("deleted", gone);
    }
    if (lagMs == null) {
      return row;
    }
    return output.isForReading() ? row.with("lagInTime", Span.of(lagMs)) : row.with("lagMs", lagMs);
  }
}
