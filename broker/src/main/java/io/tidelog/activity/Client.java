package io.tidelog.activity;

import static io.tidelog.activity.Activity.msBetween;

import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one caller and user to this node, and what they have done. Its loops use
 * indexes, because an iterator would count against the budget of each request.
 *
 * <p>Thread-safe. Many programs may be one caller, so a produce or fetch takes the client's lock
 * only for a new topic or partition.
 */
final class Client extends Recent.Entry {
  /** Further topics and partitions are not followed, so that one client cannot evict all others. */
  private static final int MAX_BYTES = 1 << 20;

  /** With its key, its library's name and its last denial. */
  private static final int CLIENT_BYTES = 672;

  private static final int TOPIC_BYTES = 336;
  private static final int POSITION_BYTES = 168;
  private static final int ERROR_BYTES = 160;
  private static final int MAX_ERRORS = 5;
  private static final String JAVA_LIBRARY = "apache-kafka-java";

  final Caller caller;
  private final String user;
  private final Recent<Client> table;
  private final MetadataCache cache;
  private final Map<Uuid, Use> topics = new ConcurrentHashMap<>(2);
  private ClientInformation software = ClientInformation.EMPTY;
  private int connections;
  private int positions;
  private int errorChars;
  private volatile boolean readsCommitted;

  /** Whether {@link #MAX_BYTES} is reached. */
  private volatile boolean isFull;

  /** Of the last fetch. */
  private volatile int sessionId;

  private volatile long fetchedNanos;
  private volatile @Nullable Long throttledUntilNanos;

  /** When it last got each of its latest errors, the newest first. */
  private final List<Failed> errors = new ArrayList<>(0);

  /** A client may get a denial only every five minutes, so a later error does not replace it. */
  private @Nullable Failed denial;

  /** The last group whose coordinator it has looked for. */
  private @Nullable String soughtGroup;

  private record Failed(Trouble trouble, long atNanos) {
    Trouble at(long nowNanos) {
      return trouble.aged(msBetween(atNanos, nowNanos));
    }
  }

  private static final class Counter {
    private final LongAdder bytes = new LongAdder();
    private volatile long lastNanos;
    private volatile boolean isUsed;

    void add(long more, long nowNanos) {
      bytes.add(more);
      if (!isUsed || nowNanos - lastNanos >= Activity.PRECISION_NANOS) {
        lastNanos = nowNanos;
        isUsed = true;
      }
    }

    ClientRow.@Nullable Flow flow(long nowNanos) {
      return isUsed ? new ClientRow.Flow(bytes.sum(), msBetween(lastNanos, nowNanos)) : null;
    }
  }

  private static final class Use {
    final String topic;
    final Map<Integer, Position> positions = new ConcurrentHashMap<>(2);
    final Counter written = new Counter();
    final Counter read = new Counter();

    Use(String topic) {
      this.topic = topic;
    }
  }

  Client(Caller caller, String user, Recent<Client> table, MetadataCache cache) {
    this.caller = caller;
    this.user = user;
    this.table = table;
    this.cache = cache;
  }

  synchronized void connected(ClientInformation library) {
    if (connections++ == 0) {
      topics.values().forEach(use -> use.positions.values().forEach(Position::reconnected));
    }
    software = library;
    resized();
  }

  synchronized void disconnected() {
    connections--;
  }

  synchronized boolean isConnected() {
    return connections > 0;
  }

  private void resized() {
    long bytes = size();
    isFull = bytes >= MAX_BYTES;
    table.resize(this, bytes);
  }

  private long size() {
    long chars =
        2L * (caller.clientId().length() + user.length()) + (errors.size() + 1L) * errorChars;
    chars += soughtGroup == null ? 0 : soughtGroup.length();
    return CLIENT_BYTES
        + 2 * chars
        + (long) ERROR_BYTES * errors.size()
        + (long) TOPIC_BYTES * topics.size()
        + (long) POSITION_BYTES * positions;
  }

  void produced(ProduceRequestData request, long nowNanos) {
    for (var sent : request.topicData()) {
      Use use = useOf(cache.findOrNull(sent.topicId(), sent.name()));
      if (use != null) {
        for (int i = 0; i < sent.partitionData().size(); i++) {
          use.written.add(sizeOf(sent.partitionData().get(i).records()), nowNanos);
        }
      }
    }
  }

  void fetched(FetchRequestData request, FetchResponseData response, long nowNanos) {
    boolean isCommitted = request.isolationLevel() == IsolationLevel.READ_COMMITTED.id();
    readsCommitted = isCommitted;
    sessionId = response.sessionId();
    fetchedNanos = nowNanos;
    if (!request.forgottenTopicsData().isEmpty()) {
      request.forgottenTopicsData().forEach(this::leftSession);
    }
    for (int t = 0; t < request.topics().size(); t++) {
      var asked = request.topics().get(t);
      Topic topic = cache.findOrNull(asked.topicId(), asked.topic());
      Use use = useOf(topic);
      if (use != null) {
        for (int i = 0; i < asked.partitions().size(); i++) {
          var partition = asked.partitions().get(i);
          Position position = positionOf(use, topic, partition.partition());
          if (position != null) {
            position.asked(partition.fetchOffset(), response.sessionId(), nowNanos);
          }
        }
      }
    }
    for (int t = 0; t < response.responses().size(); t++) {
      var sent = response.responses().get(t);
      Topic topic = cache.findOrNull(sent.topicId(), sent.topic());
      Use use = useOf(topic);
      if (use != null) {
        for (int i = 0; i < sent.partitions().size(); i++) {
          served(use, topic, sent.partitions().get(i), isCommitted, nowNanos);
        }
      }
    }
    if (response.throttleTimeMs() > 0) {
      throttledUntilNanos = nowNanos + TimeUnit.MILLISECONDS.toNanos(response.throttleTimeMs());
    }
  }

  private void leftSession(FetchRequestData.ForgottenTopic forgotten) {
    Use use = useOf(cache.findOrNull(forgotten.topicId(), forgotten.topic()));
    for (int index : forgotten.partitions()) {
      Position position = use == null ? null : use.positions.get(index);
      if (position != null) {
        position.leftSession();
      }
    }
  }

  private void served(
      Use use,
      Topic topic,
      FetchResponseData.PartitionData sent,
      boolean isCommitted,
      long nowNanos) {
    Position position = use.positions.get(sent.partitionIndex());
    if (sent.errorCode() == Errors.NONE.code()) {
      int sizeBytes = sizeOf(sent.records());
      use.read.add(sizeBytes, nowNanos);
      if (position != null) {
        long end = isCommitted ? sent.lastStableOffset() : sent.highWatermark();
        position.served(sizeBytes > 0, end, nowNanos);
      }
    } else if (position != null && sent.errorCode() == Errors.OFFSET_OUT_OF_RANGE.code()) {
      topic
          .partition(sent.partitionIndex())
          .filter(Partition::isLocal)
          .ifPresent(replica -> position.outOfRange(replica.offsets().start(), nowNanos));
    }
  }

  void shareFetched(ShareFetchResponseData response, long nowNanos) {
    for (var sent : response.responses()) {
      Use use = useOf(cache.findOrNull(sent.topicId(), ""));
      if (use != null) {
        sent.partitions().forEach(one -> use.read.add(sizeOf(one.records()), nowNanos));
      }
    }
  }

  private static int sizeOf(@Nullable BaseRecords records) {
    return records == null ? 0 : records.sizeInBytes();
  }

  private @Nullable Use useOf(@Nullable Topic topic) {
    if (topic == null) {
      return null;
    }
    Use use = topics.get(topic.id());
    return use != null || isFull ? use : addUse(topic);
  }

  private synchronized @Nullable Use addUse(Topic topic) {
    Use use = topics.get(topic.id());
    if (use == null && !isFull) {
      use = new Use(topic.name());
      topics.put(topic.id(), use);
      resized();
    }
    return use;
  }

  private @Nullable Position positionOf(Use use, Topic topic, int index) {
    Position position = use.positions.get(index);
    boolean isMissing = position == null && index >= 0 && index < topic.partitionCount();
    return isMissing && !isFull ? addPosition(use, index) : position;
  }

  private synchronized @Nullable Position addPosition(Use use, int index) {
    Position position = use.positions.get(index);
    if (position == null && !isFull) {
      position = new Position();
      use.positions.put(index, position);
      positions++;
      resized();
    }
    return position;
  }

  synchronized void sought(String group) {
    if (!hasSought(group)) {
      soughtGroup = group;
      resized();
    }
  }

  synchronized boolean hasSought(String group) {
    return group.equals(soughtGroup);
  }

  synchronized void failed(Trouble trouble, long nowNanos) {
    Failed failed = new Failed(trouble, nowNanos);
    int before = errors.size();
    errors.removeIf(one -> one.trouble.equals(trouble));
    errors.add(0, failed);
    if (errors.size() > MAX_ERRORS) {
      errors.remove(MAX_ERRORS);
    }
    if (trouble.deniesAccess()) {
      denial = failed;
    }
    int chars = trouble.describe().length();
    if (chars > errorChars || errors.size() > before) {
      errorChars = Math.max(errorChars, chars);
      resized();
    }
  }

  synchronized void forgetDeletedTopics() {
    if (topics.keySet().removeIf(id -> cache.find(id).isEmpty())) {
      positions = topics.values().stream().mapToInt(use -> use.positions.size()).sum();
      resized();
    }
  }

  synchronized ClientRow row(long nowNanos) {
    forgetDeletedTopics();
    List<ClientRow.TopicUse> uses = new ArrayList<>();
    for (Use use : topics.values()) {
      if (use.written.isUsed || use.read.isUsed) {
        uses.add(
            new ClientRow.TopicUse(use.topic, use.written.flow(nowNanos), use.read.flow(nowNanos)));
      }
    }
    uses.sort(Comparator.comparing(ClientRow.TopicUse::topic));
    return new ClientRow(
        caller,
        user,
        software.softwareName(),
        software.softwareVersion(),
        connections,
        msBetween(seenNanos, nowNanos),
        uses,
        lastError(nowNanos),
        errors.stream().map(one -> one.at(nowNanos)).toList());
  }

  /** The last error, and the last denial if that is another one. */
  synchronized List<Trouble> troubles(long nowNanos) {
    Trouble last = lastError(nowNanos);
    if (last == null) {
      return List.of();
    }
    return denial == null || last.deniesAccess()
        ? List.of(last)
        : List.of(last, denial.at(nowNanos));
  }

  private @Nullable Trouble lastError(long nowNanos) {
    return errors.isEmpty() ? null : errors.get(0).at(nowNanos);
  }

  synchronized void readers(Predicate<String> topic, long nowNanos, Consumer<Reader> target) {
    forgetDeletedTopics();
    for (Use use : topics.values()) {
      if (topic.test(use.topic)) {
        use.positions.forEach((index, at) -> {
          synchronized (at) {
            target.accept(reader(use, index, at, nowNanos));
          }
        });
      }
    }
  }

  private Reader reader(Use use, int index, Position at, long nowNanos) {
    boolean isInSession =
        at.sessionId != FetchMetadata.INVALID_SESSION_ID && at.sessionId == sessionId;
    Long throttledUntil = throttledUntilNanos;
    return new Reader(
        caller,
        use.topic,
        index,
        at.offset,
        at.firstOffset,
        msBetween(isInSession ? fetchedNanos : at.seenNanos, nowNanos),
        connections > 0,
        at.hasReachedEnd,
        readsCommitted,
        !software.softwareName().equals(JAVA_LIBRARY),
        throttledUntil == null ? null : Long.valueOf(msBetween(throttledUntil, nowNanos)),
        at.repeats(nowNanos),
        at.skip(nowNanos));
  }
}
