package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;
import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tidelog.it.hostile.Visits.Costly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/** The connections that stay open and hold what they can. They come in waves. Thread-safe. */
final class Crowd implements AutoCloseable {
  /** More than a node has file descriptors. The oldest are closed. */
  private static final int MAX_HELD = 2_500;

  private static final int CONNECT_MS = 1_500;
  private static final int WRITE_MS = 20;
  private static final ByteBuffer ZEROS = ByteBuffer.allocate(4 << 20).asReadOnlyBuffer();

  /** What the connections of a wave do, and the most that a wave has. */
  enum Habit {
    SILENT(1_100),
    SILENT_ON_METRICS(1_100),
    UNFINISHED_HTTP_REQUEST(300),
    UNFINISHED_FRAME_BEFORE_LOGIN(300),
    EXTREME_REQUESTS_BEFORE_LOGIN(300),
    IDLE_AFTER_LOGIN(500),
    UNFINISHED_FRAME(100),
    NEVER_READS(60),
    READS_SLOWLY(60);

    final int connections;

    Habit(int connections) {
      this.connections = connections;
    }
  }

  private final Nodes nodes;
  private final Uuid topicId;
  private final Deque<Wire> held = new ArrayDeque<>();
  private final List<Wire> slowReaders = new ArrayList<>();
  private final Map<Habit, Integer> opened = new EnumMap<>(Habit.class);

  /** For brokers and for controllers, the request with the largest response since the last use. */
  private final Map<Boolean, Costly> costliest = new HashMap<>();

  private String lastWave = "none";

  Crowd(Nodes nodes, Uuid topicId) {
    this.nodes = nodes;
    this.topicId = topicId;
  }

  synchronized void hold(Wire wire) {
    held.add(wire);
    if (held.size() > MAX_HELD) {
      held.remove().close();
    }
  }

  synchronized void consider(Costly candidate) {
    costliest.merge(
        candidate.sent().isController(),
        candidate,
        (old, other) -> other.responseBytes() > old.responseBytes() ? other : old);
  }

  /** Opens connections to one node until the wave is complete or has taken this long. */
  void wave(Habit habit, boolean isController, long seed, long limitNanos) {
    SplittableRandom random = new SplittableRandom(seed);
    Nodes.Node node = pick(random, nodes.all());
    int port =
        switch (habit) {
          case SILENT_ON_METRICS, UNFINISHED_HTTP_REQUEST -> node.metrics();
          default -> isController ? node.controller() : node.broker();
        };
    String user = pick(random, List.of(Nodes.GUEST, Nodes.USER));
    Costly costly;
    synchronized (this) {
      boolean needsRequest = habit == Habit.NEVER_READS || habit == Habit.READS_SLOWLY;
      costly = needsRequest ? costliest.remove(isController) : null;
      lastWave = habit + " on port " + port + " of node " + node.id();
      lastWave += costly == null ? "" : " with " + costly.request().description();
    }
    Ordinary ordinary = new Ordinary(random.split(), topicId, node.id() - 1);
    long start = System.nanoTime();
    for (int i = 0; i < habit.connections && System.nanoTime() - start < limitNanos; i++) {
      try {
        Wire wire = new Wire(port, 4_096, CONNECT_MS);
        hold(wire);
        synchronized (this) {
          opened.merge(habit, 1, Integer::sum);
        }
        behave(habit, wire, user, costly, random.split(), ordinary);
      } catch (IOException closedOrStalled) {
        // The node may do either, and the next connection tries again.
      }
    }
  }

  private void behave(
      Habit habit,
      Wire wire,
      String user,
      Costly costly,
      SplittableRandom random,
      Ordinary ordinary)
      throws IOException {
    switch (habit) {
      case SILENT, SILENT_ON_METRICS -> {}
      case UNFINISHED_HTTP_REQUEST -> {
        String header = "x".repeat(pick(random, List.of(0, 4_000, 300_000)));
        wire.write(US_ASCII.encode("GET /metrics HTTP/1.1\r\nHost: " + header), WRITE_MS);
      }
      case UNFINISHED_FRAME_BEFORE_LOGIN -> beginFrame(wire, pick(random, List.of(100, 500_000)));
      case EXTREME_REQUESTS_BEFORE_LOGIN -> {
        for (ApiKeys api :
            List.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE)) {
          short version = pick(random, api.allVersions());
          wire.write(
              Generator.request(api, version, random.nextInt(3), random.nextLong(), ordinary)
                  .frame(),
              WRITE_MS);
        }
      }
      case IDLE_AFTER_LOGIN -> wire.logIn(user, CONNECT_MS);
      case UNFINISHED_FRAME -> {
        wire.logIn(user, CONNECT_MS);
        beginFrame(wire, pick(random, List.of(100, 1 << 20, 4 << 20, 100 << 20)));
      }
      case NEVER_READS, READS_SLOWLY -> {
        wire.logIn(costly == null ? user : costly.sent().user(), CONNECT_MS);
        if (habit == Habit.READS_SLOWLY) {
          synchronized (this) {
            slowReaders.add(wire);
          }
        }
        ByteBuffer request =
            costly == null
                ? Generator.request(ApiKeys.API_VERSIONS, (short) 3, 0, 0, ordinary).frame()
                : costly.request().frame();
        // The socket buffers take the first few megabytes of responses.
        int count = costly == null ? 200 : Math.min(200, 1 + (6 << 20) / costly.responseBytes());
        for (int i = 0; i < count; i++) {
          wire.write(request, WRITE_MS);
        }
      }
    }
  }

  /** Sends all of a frame but its last byte, or the first megabytes of a huge one. */
  private static void beginFrame(Wire wire, int size) throws IOException {
    wire.write(ByteBuffer.allocate(Integer.BYTES).putInt(0, size), WRITE_MS);
    wire.write(ZEROS.slice(0, Math.min(size - 1, ZEROS.limit())), WRITE_MS);
  }

  /** Each slow reader takes a few bytes, so that it never looks stalled. */
  synchronized void readALittle() {
    slowReaders.removeIf(wire -> {
      try {
        wire.readAvailable(ByteBuffer.allocate(4_096));
        return false;
      } catch (IOException closed) {
        return true;
      }
    });
  }

  /** How many connections have shown each habit. */
  synchronized Map<Habit, Integer> opened() {
    return new EnumMap<>(opened);
  }

  synchronized String lastWave() {
    return lastWave;
  }

  @Override
  public synchronized void close() {
    held.forEach(Wire::close);
  }
}
