package io.tidelog.handler;

import io.tidelog.config.ServerSettings;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.MovedTime;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.TransactionSettings;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.handler.common.AdvertisedAddress;
import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.handler.group.GroupApis;
import io.tidelog.handler.txn.TransactionApis;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.ResponseEncoder;
import io.tidelog.protocol.ResponseSink;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.StoreSettings;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.TestDurability;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * The group APIs over real logs, without sockets: requests and answers go through their wire form,
 * and the memory of a request is overwritten as soon as it is let go. Time moves only by {@link
 * #time}.
 */
final class GroupServer implements AutoCloseable {
  static final InetSocketAddress ADDRESS =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 9092);
  private static final long DAY_MS = TimeUnit.DAYS.toMillis(1);

  /** Without upkeep of the logs, so that hours of a test's clock cost no disk writes. */
  private static final StoreSettings IDLE_STORE =
      StoreSettings.of(StoreSettings.DEFAULTS.logSettings(), DAY_MS, DAY_MS, DAY_MS, 1);

  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(20);
  private static final long POLL_MS = 2;

  final MovedTime time;
  final CombinedNode node;
  final MetadataCache topics;
  final Transactions transactions;
  final Groups groups;
  private final Disk disk;
  private final Path directory;
  private final Map<String, String> settings;
  private final LogStore store;
  private final Dispatcher dispatcher;
  private final RequestDecoder decoder;
  private int correlationId;
  private BooleanSupplier isGone = () -> false;

  private GroupServer(Disk disk, Path directory, Map<String, String> settings, MovedTime time)
      throws IOException {
    this.disk = disk;
    this.directory = directory;
    this.settings = settings;
    Map<String, String> values = TestDurability.applyTo(settings);
    this.time = time;
    Surroundings around =
        new Surroundings(disk, time, new SplittableRandom(7), time, StoreEvents.SILENT);
    store = LogStore.open(List.of(directory), IDLE_STORE, around);
    node =
        CombinedNode.open(
            store,
            new IdentityFiles(around.disk(), List.of(directory), around.random())
                .readOrCreate(OptionalInt.empty()),
            new ServerSettings(values),
            around);
    topics = node.cache();
    transactions = Transactions.over(node, TransactionSettings.of(values), around);
    groups = Groups.over(node, GroupSettings.of(settings), transactions, around);
    ResponseBudget responses = new ResponseBudget(topics.limits().requestMemoryBytes());
    dispatcher =
        new RequestDispatcher(
            new Frames.NoFacts(),
            List.of(
                GroupApis.handlers(
                    node,
                    groups,
                    transactions,
                    GroupSettings.of(settings),
                    AdvertisedAddress.AS_CONNECTED,
                    responses),
                TransactionApis.handlers(
                    node, transactions, groups, request -> Runnable::run, responses)));
    decoder = new RequestDecoder(dispatcher.supportedApis());
  }

  /** Starts on a directory, new or left by another; groups need not wait before they form. */
  static GroupServer start(Path directory) throws IOException {
    return start(directory, Map.of());
  }

  static GroupServer start(Path directory, Map<String, String> settings) throws IOException {
    return startOn(new NioDisk(), directory, settings);
  }

  static GroupServer startOn(Disk disk, Path directory, Map<String, String> settings)
      throws IOException {
    return startOn(disk, directory, settings, new MovedTime());
  }

  /** Starts when this clock shows this time. */
  static GroupServer startOn(
      Disk disk, Path directory, Map<String, String> settings, MovedTime time) throws IOException {
    Map<String, String> all = new HashMap<>();
    all.put("group.initial.rebalance.delay.ms", "0");
    all.put("offsets.topic.num.partitions", "4");
    all.put("transaction.state.log.num.partitions", "2");
    all.putAll(settings);
    return new GroupServer(disk, directory, all, time);
  }

  /** Stops cleanly and starts again with the same settings; no time passes. */
  GroupServer restart() throws IOException {
    close();
    return new GroupServer(disk, directory, settings, new MovedTime(time.millis()));
  }

  SupportedApis apis() {
    return dispatcher.supportedApis();
  }

  Topic createTopic(String name, int partitions) {
    NewTopic wish = NewTopic.named(name).withPartitions(partitions);
    join(node.controller().createTopics(List.of(wish), Controller.Mode.APPLY));
    return topics.find(name).orElseThrow();
  }

  void deleteTopic(String name) {
    join(node.controller().deleteTopics(List.of(topics.find(name).orElseThrow().id())));
  }

  /** Waits until no transaction of an earlier run is in doubt. */
  void resolveTransactions() {
    transactions.resume();
    await(() -> {
      time.advanceMs(0);
      return store.partitions().stream()
          .flatMap(log -> log.transactions().activeProducers().stream())
          .noneMatch(ActiveProducer::mayHaveEnded);
    });
  }

  /** Asks and waits for the answer. */
  <T extends AbstractResponse> T ask(AbstractRequest request, Class<T> type) {
    return join(send(request, type));
  }

  /** Waits for an answer; what is due by the clock as it stands gets done meanwhile. */
  <T> T join(CompletableFuture<T> answer) {
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    while (System.nanoTime() < deadline) {
      requireThere();
      time.advanceMs(0);
      try {
        return answer.get(POLL_MS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        // Once more, with the work that came due meanwhile.
      } catch (ExecutionException | InterruptedException e) {
        throw new AssertionError(e);
      }
    }
    throw new AssertionError("no answer in time");
  }

  /** Thrown instead of waiting for what will not come. */
  static final class GoneException extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /** Has all waiting end with {@link GoneException} once this is so. */
  void goneWhen(BooleanSupplier condition) {
    isGone = condition;
  }

  private void requireThere() {
    if (isGone.getAsBoolean()) {
      throw new GoneException();
    }
  }

  /** Waits until this is so. */
  void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + PATIENCE_NANOS;
    while (!condition.getAsBoolean()) {
      requireThere();
      if (System.nanoTime() > deadline) {
        throw new AssertionError("it did not become so in time");
      }
      Thread.onSpinWait();
    }
  }

  /** Asks, at the version of the request; the future gets the answer as a client reads it. */
  <T extends AbstractResponse> CompletableFuture<T> send(AbstractRequest request, Class<T> type) {
    RequestHeader header =
        new RequestHeader(request.apiKey(), request.version(), "client", ++correlationId);
    byte[] frame = bytes(request.serializeWithHeader(header));
    CompletableFuture<T> answered = new CompletableFuture<>();
    try {
      Request decoded =
          decoder.decode(
              ByteBuffer.wrap(frame), peer(), null, () -> Arrays.fill(frame, (byte) 0xee));
      dispatcher.dispatch(decoded, new OneAnswer(decoded, header, type, answered));
    } catch (BadRequestException e) {
      answered.completeExceptionally(e);
    }
    return answered;
  }

  private static Peer peer() {
    return new Peer(
        "1", ADDRESS, new InetSocketAddress(InetAddress.getLoopbackAddress(), 50_000), "PLAINTEXT");
  }

  private static byte[] bytes(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.get(bytes);
    return bytes;
  }

  @Override
  public void close() throws IOException {
    transactions.close();
    groups.close();
    node.close();
    store.close();
  }

  /** The answer to one request, written and read again. */
  private record OneAnswer(
      Request request,
      RequestHeader header,
      Class<? extends AbstractResponse> type,
      CompletableFuture<? extends AbstractResponse> answered)
      implements Responder {

    @Override
    public void complete(ApiMessage body) {
      try {
        Frame frame = new Frame();
        ResponseEncoder.encode(request, body, frame);
        ByteBuffer read = ByteBuffer.wrap(frame.bytes());
        if (read.getInt() != read.remaining()) {
          throw new IllegalStateException("the frame's length is wrong");
        }
        give(answered, AbstractResponse.parseResponse(read, header));
      } catch (RuntimeException e) {
        answered.completeExceptionally(e);
      }
    }

    @SuppressWarnings("unchecked")
    private <T extends AbstractResponse> void give(
        CompletableFuture<T> to, AbstractResponse response) {
      to.complete((T) type.cast(response));
    }

    @Override
    public void fail(Throwable cause) {
      complete(request.body().getErrorResponse(0, cause));
    }

    @Override
    public void none() {
      throw new IllegalStateException("every group API is answered");
    }

    @Override
    public void closeConnection() {
      throw new IllegalStateException("no group API closes the connection");
    }

    @Override
    public void mute(long millis) {
      throw new AssertionError("no quota is set");
    }

    @Override
    public void whenAbandoned(Runnable action) {}
  }

  /** Gathers an answer's parts. */
  private static final class Frame implements ResponseSink {
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private ByteBuffer own;
    private int taken;

    @Override
    public ByteBuffer reserve(int sizeBytes) {
      own = ByteBuffer.allocate(sizeBytes);
      return own;
    }

    @Override
    public void append(ByteBuffer part) {
      takeOwn();
      out.writeBytes(GroupServer.bytes(part));
    }

    @Override
    public int append(SliceRecords slice) {
      throw new IllegalStateException("no group API sends record batches");
    }

    private void takeOwn() {
      out.write(own.array(), taken, own.position() - taken);
      taken = own.position();
    }

    byte[] bytes() {
      takeOwn();
      return out.toByteArray();
    }
  }

  /** The APIs under test. */
  static List<ApiKeys> groupApis() {
    return List.of(
        ApiKeys.FIND_COORDINATOR,
        ApiKeys.JOIN_GROUP,
        ApiKeys.SYNC_GROUP,
        ApiKeys.HEARTBEAT,
        ApiKeys.LEAVE_GROUP,
        ApiKeys.OFFSET_COMMIT,
        ApiKeys.OFFSET_FETCH,
        ApiKeys.OFFSET_DELETE,
        ApiKeys.DESCRIBE_GROUPS,
        ApiKeys.LIST_GROUPS,
        ApiKeys.DELETE_GROUPS,
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        ApiKeys.CONSUMER_GROUP_DESCRIBE,
        ApiKeys.STREAMS_GROUP_HEARTBEAT,
        ApiKeys.STREAMS_GROUP_DESCRIBE,
        ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE);
  }
}
