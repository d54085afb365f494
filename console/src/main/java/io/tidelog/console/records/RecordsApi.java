package io.tidelog.console.records;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.tidelog.console.backend.Chunk;
import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Missing;
import io.tidelog.console.backend.PartitionRecords;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.backend.TopicRecords;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;

/** The routes that return records. */
public final class RecordsApi {
  private final Clusters clusters;
  private final Decoders decoders;
  private final InstantSource clock;
  private final Cursors cursors = new Cursors();

  private enum Part {
    KEY,
    VALUE
  }

  /**
   * @param cursor continues after these records
   * @param head the end of each partition, for {@code after}
   * @param deleted the most offsets that were deleted before they were read, since {@code start}
   * @param start the log start offset of each partition, for the next request
   * @param passed the offsets that this request moved past
   * @param remaining the offsets that are left; 0 at the end
   * @param missing the leaders whose partitions are left out, also of {@code remaining}
   * @param undecoded the first record that did not match and could not be decoded, with the reason
   */
  record Page(
      String topicId,
      List<RecordView> records,
      String cursor,
      String head,
      long deleted,
      String start,
      long passed,
      long remaining,
      List<Missing> missing,
      @JsonInclude(JsonInclude.Include.NON_NULL) String undecoded) {}

  private RecordsApi(Clusters clusters, Decoders decoders, InstantSource clock) {
    this.decoders = decoders;
    this.clock = clock;
    this.clusters = clusters;
  }

  public static void register(
      Routes routes, Clusters clusters, Decoders decoders, InstantSource clock) {
    RecordsApi api = new RecordsApi(clusters, decoders, clock);
    routes
        .scan("/api/topics/{topic}/records", "Lists or searches the records of a topic.", api::list)
        .needs(Permission.READ_TOPIC)
        .param("partition", "One partition. The default is all of them, merged by timestamp.")
        .param("order", "newest or oldest. The default is newest, or oldest with offset or time.")
        .param("offset", "The offset to start at, in each partition.")
        .param("time", "The time to start at: epoch milliseconds, or such as 2024-05-31 12:00.")
        .param("zone", TimeParameters.ZONE)
        .param("cursor", "The cursor of the previous response, to continue from there.")
        .param("start", "The start of the previous response, to count what was deleted since.")
        .param("after", "The head of an earlier response, to get only records that are newer.")
        .param(
            "topicId", "The topicId of an earlier response. Another topic of this name gets 409.")
        .param("limit", "The most records to return, 1 to 500. The default is 50.")
        .param("q", "The text to search for.")
        .param("in", "Where to search: all, key, value or headers.")
        .param("matchCase", "Makes the search case-sensitive.")
        .param("filter", "A condition on fields, such as value.status = \"FAILED\".")
        .param("keyFormat", "Decodes the keys as binary numbers: integer, long or double.")
        .param("valueFormat", "Decodes the values as binary numbers: integer, long or double.")
        .param("schemas", "Adds the text of the schemas. It needs limit=1.")
        .param("committed", "Only the records that a read_committed consumer gets.")
        .param("bytes", "The most bytes to return of each key and value. The default is 2048.")
        .example("/api/topics/orders/records?limit=10");
    routes
        .scan("/api/topics/{topic}/raw", "Returns the bytes of one key or value.", api::raw)
        .needs(Permission.READ_TOPIC)
        .param("partition", "The record's partition.")
        .param("offset", "The record's offset.")
        .param("part", "key or value. The default is value.")
        .example("/api/topics/orders/raw?partition=0&offset=0");
  }

  private Page list(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicData data = cluster.readableTopic(call.path("topic")).requireId(call.text("topicId", ""));
    RecordQuery query = RecordQuery.parse(call, data, decoders.of(call, cluster, data, clock));
    List<Integer> partitions = query.partitions();
    long[] from = cursors.decode("cursor", call.text("cursor", ""), partitions.size());
    long[] after = cursors.decode("after", call.text("after", ""), partitions.size());
    long[] start = cursors.decode("start", call.text("start", ""), partitions.size());
    TopicRecords topic = cluster.records(query.topic().name(), partitions);
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      return topic.read(() -> {
        TopicScan scan =
            new TopicScan(
                topic, query, new RecordCursor(codecs), from, after, start, call::requireTime);
        long before = scan.remaining();
        List<RecordView> records;
        try {
          records = scan.next(call::isOverdue);
        } finally {
          call.countRead(scan.readBytes());
        }
        return new Page(
            data.id(),
            records,
            cursors.encode(scan.positions()),
            cursors.encode(scan.ends()),
            scan.countDeleted(),
            cursors.encode(scan.logStarts()),
            Math.max(0, before - scan.remaining()),
            scan.remaining(),
            cluster.missing(),
            query.decoder().undecoded());
      });
    }
  }

  private Reply raw(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.readableTopic(call.path("topic"));
    int index = topic.requireIndex((int) required(call, "partition", Integer.MAX_VALUE));
    long offset = required(call, "offset", Long.MAX_VALUE);
    Part part = call.choice("part", Part.VALUE);
    TopicRecords records = cluster.records(topic.name(), List.of(index));
    return records.read(() ->
        raw(records.partition(index).orElseThrow(), topic.nameOf(index).toString(), offset, part));
  }

  private static Reply raw(PartitionRecords partition, String name, long offset, Part part)
      throws IOException {
    String partName = part.name().toLowerCase(Locale.ROOT);
    Chunk chunk = offset < partition.startOffset() ? Chunk.END : partition.read(offset, 1);
    if (chunk instanceof Chunk.Unreadable range && range.offset() <= offset) {
      throw unreadable(name, offset, range.reason());
    }
    if (chunk instanceof Chunk.Batches read && !read.batches().isEmpty()) {
      try (KafkaCodecs codecs = KafkaCodecs.create()) {
        RecordCursor record = new RecordCursor(codecs);
        record.open(read.batches().get(0), PartitionRecords.UNPACK_LIMITS);
        while (record.next()) {
          if (record.offset() == offset) {
            ByteBuffer view = part == Part.KEY ? record.key() : record.value();
            if (view == null) {
              throw HttpException.notFound(
                  "The %s at offset %d of %s is null.".formatted(partName, offset, name));
            }
            return Reply.bytes("application/octet-stream", Payload.copy(view, view.remaining()))
                .asDownload("%s-%d.%s".formatted(name, offset, partName));
          }
        }
      } catch (InvalidBatchException e) {
        throw unreadable(name, offset, Chunk.Unreadable.of(read.batches().get(0), e).reason());
      }
    }
    throw HttpException.notFound("%s has no record at offset %d.".formatted(name, offset));
  }

  private static HttpException unreadable(String partition, long offset, String reason) {
    return HttpException.conflict(
        "Offset %d of %s cannot be read: %s.".formatted(offset, partition, reason));
  }

  private static long required(Call call, String name, long max) {
    return call.optionalNumber(name, 0, max)
        .orElseThrow(() -> HttpException.badRequest("The parameter " + name + " is required."));
  }
}
