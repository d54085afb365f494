package io.tidelog.console.records;

import io.tidelog.console.backend.PartitionRecords;
import io.tidelog.console.backend.TopicData;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.schemas.Filter;
import java.io.IOException;
import java.time.ZoneId;
import java.util.List;
import java.util.OptionalLong;

/**
 * Which records a request asks for.
 *
 * @param search null if every record matches
 * @param pasted the search as a filter, if it is a field of JSON such as "id": 7; or null
 * @param filter null if every record matches
 * @param withSchemas whether a decoded key or value comes with its schema's text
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
    Filter pasted,
    Filter filter,
    TopicDecoder decoder,
    boolean withSchemas,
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

  static RecordQuery parse(Call call, TopicData topic, TopicDecoder decoder) {
    OptionalLong offset = call.optionalNumber("offset", 0, Long.MAX_VALUE);
    OptionalLong time = TimeParameters.time(call, Long.MAX_VALUE - 1);
    ZoneId zone = TimeParameters.zone(call);
    if (offset.isPresent() && time.isPresent()) {
      throw HttpException.badRequest("Give either offset or time, not both.");
    }
    Order usual = offset.isPresent() || time.isPresent() ? Order.OLDEST : Order.NEWEST;
    String text = call.text("q", "");
    TextSearch.Scope scope = call.choice("in", TextSearch.Scope.ALL);
    boolean matchCase = call.flag("matchCase");
    int limit = call.integer("limit", DEFAULT_LIMIT, 1, MAX_LIMIT);
    if (call.flag("schemas") && limit > 1) {
      throw HttpException.badRequest("The parameter schemas needs limit=1.");
    }
    return new RecordQuery(
        topic,
        call.has("partition")
            ? List.of(topic.requireIndex(call.integer("partition", 0, 0, Integer.MAX_VALUE)))
            : topic.indexes(),
        call.choice("order", usual) == Order.NEWEST,
        offset,
        time,
        limit,
        text.isEmpty() ? null : new TextSearch(text, scope, matchCase),
        pasted(text, zone),
        filter(call.text("filter", ""), zone),
        decoder,
        call.flag("schemas"),
        call.flag("committed"),
        call.integer("bytes", DEFAULT_PAYLOAD_BYTES, 0, MAX_PAYLOAD_BYTES));
  }

  private static Filter filter(String text, ZoneId zone) {
    try {
      return text.isBlank() ? null : Filter.parse(text, zone);
    } catch (IllegalArgumentException e) {
      throw HttpException.badRequest("Invalid filter: " + e.getMessage() + ".");
    }
  }

  /** The page prints JSON with spaces that the record may lack, and users search for that. */
  private static Filter pasted(String text, ZoneId zone) {
    try {
      return text.stripLeading().startsWith("\"") ? Filter.parse(text, zone) : null;
    } catch (IllegalArgumentException ordinaryText) {
      return null;
    }
  }

  boolean isSelective() {
    return search != null || filter != null;
  }

  /** Where the scan of a partition begins: its first offset, or one past it if it goes backward. */
  long startIn(PartitionRecords partition) throws IOException {
    int past = isNewestFirst ? 1 : 0;
    if (offset.isPresent()) {
      return Math.min(offset.getAsLong(), Long.MAX_VALUE - 1) + past;
    }
    if (timeMs.isPresent()) {
      return isNewestFirst
          ? partition.endAtTime(timeMs.getAsLong() + past)
          : partition.offsetAtTime(timeMs.getAsLong());
    }
    return isNewestFirst ? Long.MAX_VALUE : 0;
  }
}
