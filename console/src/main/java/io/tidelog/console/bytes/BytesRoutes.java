package io.tidelog.console.bytes;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.PartitionData;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.bytes.InspectedSegment.Folder;
import io.tidelog.console.records.Decoders;
import io.tidelog.console.records.TimeParameters;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.TruncatedFileException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.time.InstantSource;
import java.util.OptionalLong;
import org.apache.kafka.common.protocol.ApiKeys;

/** The API of the playground and of a partition's log. */
public final class BytesRoutes {
  private static final String PARTITION = "/api/topics/{topic}/partitions/{partition}";
  private static final String EXAMPLE = "/api/topics/orders/partitions/0";
  private static final int DEFAULT_BATCHES = 50;
  private static final int MAX_BATCHES = 500;

  private final Clusters clusters;
  private final Decoders decoders;
  private final InstantSource clock;
  private final LogOverviews overviews;
  private final InspectedSegment.Cache cache = new InspectedSegment.Cache();
  private final Verifications verifications = new Verifications();

  private interface LogHandler {
    Object handle(InspectedLog log) throws IOException;
  }

  private BytesRoutes(Source source, Clusters clusters, Decoders decoders) {
    this.decoders = decoders;
    this.clock = source.clock();
    this.clusters = clusters;
    this.overviews = new LogOverviews(source);
  }

  /** Adds the routes. Reads nothing and starts no thread. */
  public static void register(Routes routes, Source source, Decoders decoders) {
    BytesRoutes api = new BytesRoutes(source, Clusters.open(routes, source), decoders);
    routes
        .post(
            "/api/playground",
            "Builds a batch, flips bits in it, and returns its bytes and a broker's verdict.",
            call -> Playground.run(call.body(Playground.Draft.class), source.clock().millis()))
        .forAnybody()
        .example(
            "/api/playground", "{\"records\":[{\"key\":\"user-42\",\"value\":\"hello kafka\"}]}");
    api.registerLog(routes);
    api.registerVerify(routes);
  }

  private void registerLog(Routes routes) {
    routes
        .get(
            PARTITION + "/log",
            "Describes a log: offsets, segments, retention, compaction and open transactions.",
            this::overview)
        .needs(Permission.DESCRIBE_TOPIC)
        .param("segment", "An offset. Selects the page of segments that holds it.")
        .example(EXAMPLE + "/log");
    routes
        .scan(PARTITION + "/batches", "Lists the batches of a segment.", this::batches)
        .needs(Permission.READ_TOPIC)
        .param("segment", "The base offset of the segment.")
        .param("position", "Starts with the batch that holds this byte of the file.")
        .param("before", "Ends with the last batch that starts before this byte of the file.")
        .param("limit", "The most batches to return, 1 to " + MAX_BATCHES + ".")
        .example(EXAMPLE + "/batches?segment=0");
    routes
        .scan(PARTITION + "/batch", "Returns the bytes and fields of a stored batch.", this::batch)
        .needs(Permission.READ_TOPIC)
        .param("offset", "An offset in the batch. Use this, or segment and position.")
        .param("segment", "The base offset of the segment.")
        .param("position", "A byte of the file that lies in the batch.")
        .param("from", "A byte of the batch. Selects the window of 1,024 bytes that holds it.")
        .param("decompressedFrom", "The same for the decompressed records.")
        .example(EXAMPLE + "/batch?offset=0")
        .example(EXAMPLE + "/batch?segment=0&position=0");
    routes
        .scan(PARTITION + "/lookup", "Finds an offset or a time, step by step.", this::lookup)
        .needs(Permission.READ_TOPIC)
        .param("offset", "The offset to find. Use this or time.")
        .param(
            "time",
            "Finds the first record at or after this time: epoch milliseconds, or such as 2024-05-31 12:00.")
        .param("zone", TimeParameters.ZONE)
        .example(EXAMPLE + "/lookup?offset=0");
  }

  private void registerVerify(Routes routes) {
    routes.onClose(verifications);
    routes
        .get(
            PARTITION + "/verify",
            "Returns the progress or the findings of the last verification.",
            call -> verifications.status(verificationKey(call)))
        .needs(Permission.READ_TOPIC)
        .example(EXAMPLE + "/verify");
    routes
        .post(
            PARTITION + "/verify", "Starts to verify the partition. Changes no data.", this::verify)
        .needs(Permission.READ_TOPIC)
        .example(EXAMPLE + "/verify");
    routes
        .post(
            PARTITION + "/verify/cancel",
            "Cancels the verification of the partition.",
            call -> verifications.cancel(verificationKey(call)))
        .needs(Permission.READ_TOPIC)
        .example(EXAMPLE + "/verify/cancel");
  }

  private Object overview(Call call) throws IOException {
    TopicData topic = cluster(call).topic(call.path("topic"));
    OptionalLong selected = call.optionalNumber("segment", 0, Long.MAX_VALUE);
    LogOverviews.Rights rights =
        new LogOverviews.Rights(
            call.user().may(Permission.READ_TOPIC, topic.name()),
            call.user().may(Permission.DESCRIBE_TOPIC_CONFIGS, topic.name()));
    return inspect(call, topic, log -> overviews.of(log, selected, rights));
  }

  /** It counts as one large fetch. A whole partition would throttle the user for hours. */
  private Object verify(Call call) throws IOException {
    TopicData topic = readable(call);
    call.user().requireQuota(ApiKeys.FETCH);
    Object status = inspect(call, topic, verifications::start);
    call.user().charge(ApiKeys.FETCH, Math.min(partition(call, topic).sizeBytes(), 16L << 20), 0);
    return status;
  }

  private Object batches(Call call) throws IOException {
    TopicData topic = readable(call);
    long base =
        call.optionalNumber("segment", 0, Long.MAX_VALUE)
            .orElseThrow(() -> HttpException.badRequest("The parameter segment is required."));
    if (call.has("position") && call.has("before")) {
      throw HttpException.badRequest("Give either position or before, not both.");
    }
    int limit = call.integer("limit", DEFAULT_BATCHES, 1, MAX_BATCHES);
    boolean isBackwards = call.has("before");
    int position = position(call, isBackwards ? "before" : "position");
    return inspect(
        call,
        topic,
        log ->
            isBackwards
                ? StoredBatches.before(log, log.segment(base), position, limit)
                : StoredBatches.from(log, log.segment(base), position, limit));
  }

  private Object batch(Call call) throws IOException {
    TopicData topic = readable(call);
    OptionalLong offset = call.optionalNumber("offset", 0, Long.MAX_VALUE);
    OptionalLong base = call.optionalNumber("segment", 0, Long.MAX_VALUE);
    if (offset.isPresent() == base.isPresent() || (offset.isPresent() && call.has("position"))) {
      throw HttpException.badRequest("Give either offset, or segment and position.");
    }
    int position = position(call, "position");
    boolean hasWindow = call.has("from") || call.has("decompressedFrom");
    ByteView.Position windows =
        new ByteView.Position(
            position(call, "from"),
            position(call, "decompressedFrom"),
            hasWindow ? OptionalLong.empty() : offset,
            decoders.of(call, cluster(call), topic, clock));
    return inspect(
        call,
        topic,
        log ->
            base.isPresent()
                ? StoredBatches.open(log, log.segment(base.getAsLong()), position, windows)
                : StoredBatches.open(log, offset.getAsLong(), windows));
  }

  private Object lookup(Call call) throws IOException {
    TopicData topic = readable(call);
    OptionalLong offset = call.optionalNumber("offset", 0, Long.MAX_VALUE);
    OptionalLong time = TimeParameters.time(call, Long.MAX_VALUE);
    if (offset.isPresent() == time.isPresent()) {
      throw HttpException.badRequest("Give either offset or time.");
    }
    return inspect(
        call,
        topic,
        log ->
            LookupView.of(
                log,
                offset.isPresent()
                    ? log.lookup().ofOffset(offset.getAsLong())
                    : log.lookup().ofTime(time.getAsLong())));
  }

  /** Retention and compaction remove files at any time, so a request gets a second look. */
  private Object inspect(Call call, TopicData topic, LogHandler handler) throws IOException {
    PartitionData partition = partition(call, topic);
    for (boolean isFirst = true; ; isFirst = false) {
      Folder folder = new Folder(partition.disk(), partition.directory(), topic.id(), cache);
      try {
        return handler.handle(
            partition.log().isPresent()
                ? InspectedLog.ofLive(partition.log().get(), folder)
                : InspectedLog.ofFiles(partition, folder));
      } catch (NoSuchFileException | TruncatedFileException | ClosedChannelException changed) {
        partition.listAgain();
        if (!isFirst) {
          throw HttpException.unavailable(
              "A file of %s was removed or truncated while it was read. Try again."
                  .formatted(partition.id()));
        }
      } catch (CorruptLogException corrupt) {
        throw HttpException.conflict(
            "%s is corrupt at byte %d: %s."
                .formatted(corrupt.file().getFileName(), corrupt.position(), corrupt.finding()));
      }
    }
  }

  private Verifications.Key verificationKey(Call call) throws IOException {
    TopicData topic = readable(call);
    return new Verifications.Key(partition(call, topic).id(), topic.id());
  }

  private Cluster cluster(Call call) {
    return clusters.of(call.user());
  }

  /** Even a CRC or a size says something about a record, so all but the overview needs Read. */
  private TopicData readable(Call call) throws IOException {
    return cluster(call).readableTopic(call.path("topic"));
  }

  private static PartitionData partition(Call call, TopicData topic) {
    return topic.partition(call.pathInt("partition", 0, Integer.MAX_VALUE));
  }

  private static int position(Call call, String name) {
    return call.integer(name, 0, 0, Integer.MAX_VALUE);
  }
}
