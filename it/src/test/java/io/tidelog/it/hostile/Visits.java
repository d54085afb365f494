package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;

import io.tidelog.it.hostile.Generator.Request;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;

/**
 * Sends the generated requests. A visit is a connection that logs in, joins a group or starts a
 * producer if its API needs that, and sends an ordinary request and then extreme ones. Thread-safe.
 */
final class Visits {
  private static final int LOGIN_MS = 10_000;

  /** An extreme request may rightly wait for days. Its connection then joins the crowd. */
  private static final int EXTREME_MS = 300;

  private static final int MAX_PARSED_BYTES = 1 << 16;
  private static final int KEPT_REQUESTS = 40;

  /** A request and the size of its response. */
  record Costly(Case sent, Request request, int responseBytes) {}

  private final Nodes nodes;
  private final Uuid topicId;
  private final Crowd crowd;
  private final Set<Case> covered = ConcurrentHashMap.newKeySet();
  private final Map<ApiKeys, Set<Errors>> ordinaryResults = new ConcurrentHashMap<>();
  private final Deque<String> lastRequests = new ArrayDeque<>();
  private long requests;
  private volatile boolean hasAcquiredRecords;

  Visits(Nodes nodes, Uuid topicId, Crowd crowd) {
    this.nodes = nodes;
    this.topicId = topicId;
    this.crowd = crowd;
  }

  /**
   * Makes one visit. The node may close the connection at any time.
   *
   * @param extremes the number of extreme requests
   * @param repeats how often the last one is sent again under new names, to fill shared state
   */
  void visit(Case sent, long seed, int extremes, int repeats) {
    SplittableRandom random = new SplittableRandom(seed);
    Nodes.Node node = pick(random, nodes.all());
    Ordinary ordinary = new Ordinary(random.split(), topicId, node.id() - 1);
    Wire wire = null;
    long requestSeed = 0;
    int fields = 0;
    for (int n = 0; n <= extremes + repeats && nodes.exits().isEmpty(); n++) {
      if (n > extremes) {
        ordinary.renew();
      } else if (n > 0) {
        requestSeed = random.nextLong();
        fields = pick(random, List.of(1, 1, 1, 2, 2, 2, 2, 3, 6));
      }
      try {
        if (wire == null) {
          wire = new Wire(sent.portOf(node), 0, LOGIN_MS);
          wire.logIn(sent.user(), LOGIN_MS);
        }
        if (n == 0) {
          prepare(wire, sent, ordinary);
        }
        Request request =
            Generator.request(sent.api(), sent.version(), fields, requestSeed, ordinary);
        if (n > extremes && (long) (n - extremes) * request.frame().limit() > 32 << 20) {
          break;
        }
        exchange(wire, sent, node, request, ordinary, n == 0);
      } catch (IOException e) {
        if (wire != null && e instanceof SocketTimeoutException) {
          crowd.hold(wire);
        } else if (wire != null) {
          wire.close();
        }
        wire = null;
        if (n > extremes) {
          break;
        }
      }
    }
    if (wire != null) {
      wire.close();
    }
  }

  /** Sends the requests whose responses have the ids that this API needs. */
  private void prepare(Wire wire, Case sent, Ordinary ordinary) throws IOException {
    if (sent.isController() || sent.user().equals(Nodes.GUEST)) {
      return;
    }
    String name = sent.api().name;
    Schema schema = Generator.schemaOf(sent.api(), sent.version());
    if (name.matches(".*(Txn|Transaction|Produce).*")) {
      call(wire, ApiKeys.INIT_PRODUCER_ID, 4, ordinary);
      call(wire, ApiKeys.ADD_PARTITIONS_TO_TXN, 3, ordinary);
      call(wire, ApiKeys.ADD_OFFSETS_TO_TXN, 3, ordinary);
    } else if (name.matches("ShareFetch|ShareAcknowledge")) {
      acquireRecords(wire, ordinary);
    } else if (name.contains("ShareGroup")) {
      call(wire, ApiKeys.SHARE_GROUP_HEARTBEAT, 1, ordinary);
    } else if (name.startsWith("StreamsGroup")) {
      call(wire, ApiKeys.STREAMS_GROUP_HEARTBEAT, 0, ordinary);
    } else if (name.startsWith("ConsumerGroup")) {
      call(wire, ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1, ordinary);
    } else if (schema.get("member_id") != null || name.equals("DescribeGroups")) {
      call(wire, ApiKeys.JOIN_GROUP, 3, ordinary);
      if (sent.api() != ApiKeys.SYNC_GROUP) {
        call(wire, ApiKeys.SYNC_GROUP, 3, ordinary);
      }
    } else if (name.matches(".*(Group|Offset).*")) {
      call(wire, ApiKeys.OFFSET_COMMIT, 8, ordinary);
    } else if (name.contains("Token")) {
      call(wire, ApiKeys.CREATE_DELEGATION_TOKEN, 2, ordinary);
    } else if (name.contains("Telemetry")) {
      call(wire, ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS, 0, ordinary);
    } else if (name.matches("CreatePartitions|DeleteTopics|.*Configs")) {
      call(wire, ApiKeys.CREATE_TOPICS, 7, ordinary);
    }
  }

  /** The group's state is created in the background, and begins at the end of the log. */
  private void acquireRecords(Wire wire, Ordinary ordinary) throws IOException {
    long deadlineNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(LOGIN_MS);
    while (!ordinary.hasAcquiredRecords() && System.nanoTime() - deadlineNanos < 0) {
      call(wire, ApiKeys.SHARE_GROUP_HEARTBEAT, 1, ordinary);
      call(wire, ApiKeys.PRODUCE, 13, ordinary);
      call(wire, ApiKeys.SHARE_FETCH, 2, ordinary);
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
    }
    if (ordinary.hasAcquiredRecords()) {
      hasAcquiredRecords = true;
    }
  }

  /** Whether any share consumer got as far as holding records. */
  boolean hasAcquiredRecords() {
    return hasAcquiredRecords;
  }

  private static void call(Wire wire, ApiKeys api, int version, Ordinary ordinary)
      throws IOException {
    Request request = Generator.request(api, (short) version, 0, 0, ordinary);
    wire.write(request.frame(), LOGIN_MS);
    Struct response = parse(request, wire.readFrame(LOGIN_MS));
    ordinary.learn(response);
    ordinary.learnShares(api, response);
  }

  private void exchange(
      Wire wire, Case sent, Nodes.Node node, Request request, Ordinary ordinary, boolean isOrdinary)
      throws IOException {
    note("%s on node %d: %s".formatted(sent.sender(), node.id(), request.description()));
    int timeoutMs = isOrdinary ? LOGIN_MS : EXTREME_MS;
    wire.write(request.frame(), timeoutMs);
    if (!isOrdinary) {
      covered.add(sent);
    }
    ByteBuffer response = wire.readFrame(timeoutMs);
    crowd.consider(new Costly(sent, request, response.remaining()));
    if (response.remaining() <= MAX_PARSED_BYTES) {
      Struct body = parse(request, response);
      ordinary.learnShares(sent.api(), body);
      if (isOrdinary) {
        ordinary.learn(body);
        ordinaryResults
            .computeIfAbsent(sent.api(), api -> ConcurrentHashMap.newKeySet())
            .add(firstError(body));
      }
    }
  }

  /** Throws if the response does not fit its schema. */
  private static Struct parse(Request request, ByteBuffer response) {
    ApiKeys api = request.header().apiKey();
    short version = request.header().apiVersion();
    try {
      new ResponseHeaderData()
          .read(new ByteBufferAccessor(response), api.responseHeaderVersion(version));
      return api.messageType.responseSchemas()[version].read(response);
    } catch (RuntimeException e) {
      throw new IllegalStateException("Malformed response to " + request.description(), e);
    }
  }

  private static Errors firstError(Object value) {
    Errors first = Errors.NONE;
    if (value instanceof Struct struct) {
      for (BoundField field : struct.schema().fields()) {
        if (first == Errors.NONE) {
          first =
              field.def.name.endsWith("error_code")
                  ? Errors.forCode((Short) struct.get(field))
                  : firstError(struct.get(field));
        }
      }
    } else if (value instanceof Object[] elements && elements.length > 0) {
      first = firstError(elements[0]);
    }
    return first;
  }

  private synchronized void note(String request) {
    requests++;
    lastRequests.add(request);
    if (lastRequests.size() > KEPT_REQUESTS) {
      lastRequests.remove();
    }
  }

  synchronized List<String> lastRequests() {
    return List.copyOf(lastRequests);
  }

  synchronized long requests() {
    return requests;
  }

  /** The cases of which an extreme request was sent whole, after a login. */
  Set<Case> covered() {
    return covered;
  }

  /** The first error of each response to an ordinary request. */
  Map<ApiKeys, Set<Errors>> ordinaryResults() {
    return ordinaryResults;
  }
}
