package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.disk.Disk;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.net.Server;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.replica.Topic;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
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
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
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

  /** The tasks that the disk workers were given, without the cancelled ones. */
  private final AtomicLong diskTasks = new AtomicLong();

  private ThreadPoolExecutor diskPool;
  private final List<Hold> holds = new CopyOnWriteArrayList<>();
  private final List<DataClient> clients = new ArrayList<>();

  /** Runs on the loop before each request. */
  volatile Consumer<Request> beforeRequest = request -> {};

  /** Runs on a loop's thread before each of its writes. */
  volatile Consumer<Path> beforeLoopWrite = path -> {};

  /** What the disk responds when it is asked whether the page cache holds a range. */
  volatile boolean isAllCached;

  TestBroker broker;
  Server server;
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

    /** Those that {@link #awaitThreadOf} has not taken. */
    List<String> heldThreads() {
      return List.copyOf(threads);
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
    if (call.equals("write") && LoopGuard.isOnLoop()) {
      beforeLoopWrite.accept(path);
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
    Platform platform =
        replacing(
            Platform.class,
            Platform.SYSTEM,
            "newPool",
            arguments -> newPool((String) arguments[0], (int) arguments[1]));
    return replacing(Scheduler.class, SimBroker.background(), "platform", arguments -> platform);
  }

  private Platform.Pool newPool(String name, int threads) {
    Platform.Pool pool = Platform.SYSTEM.newPool(name, threads);
    if (!name.equals(DISK_WORKER)) {
      return pool;
    }
    diskPool = (ThreadPoolExecutor) pool;
    Platform.Pool counting =
        replacing(
            Platform.Pool.class,
            pool,
            "execute",
            arguments -> {
              diskTasks.incrementAndGet();
              pool.execute((Runnable) arguments[0]);
              return null;
            });
    return replacing(
        Platform.Pool.class,
        counting,
        "remove",
        arguments -> {
          boolean isRemoved = pool.remove((Runnable) arguments[0]);
          diskTasks.addAndGet(isRemoved ? -1 : 0);
          return isRemoved;
        });
  }

  /** The target, with another implementation of one method. */
  static <T> T replacing(Class<T> type, T target, String name, Function<Object[], ?> body) {
    InvocationHandler handler =
        (proxy, method, arguments) -> {
          try {
            return method.getName().equals(name)
                ? body.apply(arguments)
                : method.invoke(target, arguments);
          } catch (InvocationTargetException e) {
            throw e.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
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

  /** A task that a thread has just taken is neither queued nor active, so this counts tasks. */
  void awaitIdleDiskWorkers() {
    await(() ->
        diskPool.getCompletedTaskCount() == diskTasks.get() && diskPool.getActiveCount() == 0);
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
