package io.tidelog.console.records;

import io.tidelog.console.backend.PartitionRecords;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.http.Call;
import io.tidelog.console.http.HttpException;
import java.io.IOException;
import java.util.List;
import java.util.OptionalLong;

/**
 * Which records a request asks for.
 *
 * @param search null if every record matches
 * @param payloadBytes the most bytes to return of a key or a value
 */
record RecordQuery(
    TopicData topic,
    List<Integer> partitions,
    boolean isNewestFirst,
    OptionalLong offset,
    OptionalLong timeMs,
    int limit,
    TextSearch search,
    boolean onlyCommitted,
    int payloadBytes) {
  private static final int DEFAULT_LIMIT = 50;
  private static final int MAX_LIMIT = 500;
  private static final int DEFAULT_PAYLOAD_BYTES = 2048;
  private static final int MAX_PAYLOAD_BYTES = 2 << 20;

  private enum Order {
    NEWEST,
    OLDEST
  }

  static RecordQuery parse(Call call, TopicData topic) {
    OptionalLong offset = call.optionalNumber("offset", 0, Long.MAX_VALUE);
    OptionalLong time = call.optionalNumber("time", 0, Long.MAX_VALUE - 1);
    if (offset.isPresent() && time.isPresent()) {
      throw HttpException.badRequest("Give either offset or time, not both.");
    }
    Order usual = offset.isPresent() || time.isPresent() ? Order.OLDEST : Order.NEWEST;
    String text = call.text("q", "");
    TextSearch.Scope scope = call.choice("in", TextSearch.Scope.ALL);
    boolean matchCase = call.flag("matchCase");
    return new RecordQuery(
        topic,
        call.has("partition")
            ? List.of(topic.requireIndex(call.integer("partition", 0, 0, Integer.MAX_VALUE)))
            : topic.indexes(),
        call.choice("order", usual) == Order.NEWEST,
        offset,
        time,
        call.integer("limit", DEFAULT_LIMIT, 1, MAX_LIMIT),
        text.isEmpty() ? null : new TextSearch(text, scope, matchCase),
        call.flag("committed"),
        call.integer("bytes", DEFAULT_PAYLOAD_BYTES, 0, MAX_PAYLOAD_BYTES));
  }

  /** Where the scan of a partition begins: its first offset, or one past it if it goes backward. */
  long startIn(PartitionRecords partition) throws IOException {
    int past = isNewestFirst ? 1 : 0;
    if (offset.isPresent()) {
      return Math.min(offset.getAsLong(), Long.MAX_VALUE - 1) + past;
    }
    if (timeMs.isPresent()) {
      return partition.offsetAtTime(timeMs.getAsLong() + past);
    }
    return isNewestFirst ? Long.MAX_VALUE : 0;
  }
}
