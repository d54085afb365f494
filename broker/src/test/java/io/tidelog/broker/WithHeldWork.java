package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.Disk;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.replica.Topic;
import io.tidelog.store.Scheduler;
import io.tidelog.store.Surroundings;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/**
 * A test with a broker that has one event loop, a clock that stands still, and a simulated disk
 * whose calls the test can hold.
 */
abstract class WithHeldWork {
  static final String DISK_WORKER = "tidelog-disk-";
  static final String COMPUTE_WORKER = "tidelog-compute-";

  final SimDisk disk = new SimDisk(1);
  final AtomicLong nowMs = new AtomicLong(System.currentTimeMillis());

  /** The disk calls of workers, as "call path". */
  final Queue<String> workerCalls = new ConcurrentLinkedQueue<>();

  private final List<Hold> holds = new CopyOnWriteArrayList<>();
  private final List<DataClient> clients = new ArrayList<>();

  /** Runs on the loop before each request. */
  volatile Consumer<Request> beforeRequest = request -> {};

  /** What the disk responds when it is asked whether the page cache holds a range. */
  volatile boolean isAllCached;

  TestBroker broker;
  Server server;
  private BrokerMetrics metrics;
  DataClient client;
  private DataClient bystander;
  private Topic bystanderTopic;

  /** Blocks the threads that make a disk call, until it is released. */
  static final class Hold {
    private final String call;
    private final String pathPart;
    private final BlockingQueue<String> threads = new LinkedBlockingQueue<>();
    private final CountDownLatch released = new CountDownLatch(1);

    /** Whether it applies to further calls of the loop, and of workers. */
    private volatile boolean holdsLoop = true;

    private volatile boolean holdsWorkers = true;

    private Hold(String call, String pathPart) {
      this.call = call;
      this.pathPart = pathPart;
    }

    /** Waits until one more thread is held, which must be of this pool. */
    void awaitThreadOf(String pool) throws InterruptedException {
      assertThat(threads.poll(20, TimeUnit.SECONDS)).as(call + " of " + pathPart).startsWith(pool);
    }

    Hold exceptLoop() {
      holdsLoop = false;
      return this;
    }

    /** The threads that are held stay held. */
    void admitOtherWorkers() {
      holdsWorkers = false;
    }

    void release() {
      released.countDown();
    }
  }

  Hold hold(String call, String pathPart) {
    Hold hold = new Hold(call, pathPart);
    holds.add(hold);
    return hold;
  }

  private void beforeDiskCall(String call, Path path, Object[] arguments)
      throws InterruptedException {
    String thread = Thread.currentThread().getName();
    boolean isWorker = thread.startsWith(DISK_WORKER) || thread.startsWith(COMPUTE_WORKER);
    if (isWorker) {
      workerCalls.add(call + " " + path);
    }
    for (Hold hold : holds) {
      if ((isWorker ? hold.holdsWorkers : hold.holdsLoop && LoopGuard.isOnLoop())
          && hold.call.equals(call)
          && path.toString().contains(hold.pathPart)) {
        hold.threads.add(thread);
        hold.released.await();
      }
    }
  }

  BrokerSettings settings() {
    return BrokerSettings.embedded(SimBroker.DIRECTORY)
        .with("num.network.threads", "1")
        .with("transaction.state.log.num.partitions", "1");
  }

  Scheduler scheduler() {
    return SimBroker.background();
  }

  @BeforeEach
  void start() throws IOException {
    Disk withCache =
        new ForwardingDisk(disk) {
          @Override
          public boolean isCached(Path file, long position, int sizeBytes) {
            return isAllCached;
          }
        };
    Surroundings around =
        new Surroundings(
            DiskCalls.observe(withCache, this::beforeDiskCall),
            () -> Instant.ofEpochMilli(nowMs.get()),
            new SplittableRandom(1),
            scheduler(),
            (kind, sentence) -> {});
    broker = TestBroker.start(settings(), around, new Hooks());
    client = connect();
    bystander = connect();
    bystanderTopic = broker.topics().find("bystander").orElseGet(() -> broker.create("bystander"));
  }

  @AfterEach
  void stop() throws IOException {
    holds.forEach(Hold::release);
    holds.clear();
    for (DataClient open : clients) {
      open.close();
    }
    broker.close();
  }

  DataClient connect() throws IOException {
    DataClient connected = broker.dataClient();
    clients.add(connected);
    return connected;
  }

  /** Returns when the broker has closed its end too. */
  void disconnect(DataClient connected) throws IOException {
    int before = server.openConnections();
    connected.close();
    await(() -> server.openConnections() < before);
  }

  /** Everything that was written or read so far counts as cold. */
  void letDataGoCold() {
    nowMs.addAndGet(10_000);
  }

  /** A thread that has just taken a task is not busy yet, but it has left its wait for one. */
  void awaitIdleDiskWorkers() {
    await(
        () ->
            metrics.workers().disk().queued() == 0
                && Thread.getAllStackTraces().keySet().stream()
                    .filter(thread -> thread.getName().startsWith(DISK_WORKER))
                    .allMatch(thread -> thread.getState() == Thread.State.TIMED_WAITING));
  }

  /** After these round trips the loop has also read what other connections sent before. */
  void requireBystanderIsServed() throws IOException {
    for (int i = 0; i < 3; i++) {
      long offset = bystander.produce(bystanderTopic, 0, Batches.of("small")).baseOffset();
      assertThat(Batches.values(bystander.fetch(bystanderTopic, 0, offset)))
          .containsExactly("small");
    }
  }

  static PartitionProduceResponse produced(DataClient from) throws IOException {
    ProduceResponse response = (ProduceResponse) from.wire().receive();
    return response.data().responses().iterator().next().partitionResponses().get(0);
  }

  static List<PartitionData> fetched(DataClient from) throws IOException {
    return ((FetchResponse) from.wire().receive()).data().responses().get(0).partitions();
  }

  private final class Hooks implements BrokerHooks {
    @Override
    public Dispatcher beforeListening(Components components, Dispatcher dispatcher) {
      metrics = components.metrics();
      return new Dispatcher() {
        @Override
        public SupportedApis supportedApis() {
          return dispatcher.supportedApis();
        }

        @Override
        public void dispatch(Request request, Responder responder) {
          beforeRequest.accept(request);
          dispatcher.dispatch(request, responder);
        }
      };
    }

    @Override
    public void listening(Server listener) {
      server = listener;
    }
  }
}
