package io.tidelog.console;

import io.tidelog.http.Call;
import io.tidelog.http.Handler;
import io.tidelog.http.HttpException;
import io.tidelog.http.Json;
import io.tidelog.http.Reply;
import io.tidelog.http.Route;
import io.tidelog.http.Routes;
import io.tidelog.security.acl.Permission;
import io.tidelog.testclient.LocalClient;
import io.tidelog.testclient.NewRecord;
import io.tidelog.testclient.StoredRecord;
import io.tidelog.testclient.TestMemory;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The routes of the test API that send, read and wait, with the caller's permissions.
 *
 * @param state the response of a route that has no result of its own
 */
@NullMarked
record TestClientRoutes(Function<Call, LocalClient> clients, Supplier<Object> state) {
  private static final int MAX_SEND_BYTES = 16 << 20;

  /** A body becomes a record, then a batch, then a request. */
  private static final int BODY_COPIES = 4;

  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  /** Expectation Failed. Clients and proxies repeat a request after the statuses for timeouts. */
  private static final int TIMED_OUT = 417;

  record Topic(
      @Nullable String name, @Nullable Integer partitions, @Nullable Map<String, String> configs) {}

  record Read(@Nullable String topic) {}

  record AwaitRecords(@Nullable String topic, @Nullable Integer count, @Nullable Long timeoutMs) {}

  record AwaitCaughtUp(
      @Nullable String group, @Nullable List<@Nullable String> topics, @Nullable Long timeoutMs) {}

  record AwaitAssignment(
      @Nullable String group, @Nullable Integer members, @Nullable Long timeoutMs) {}

  record Records(List<StoredRecord> records) {}

  record Report(String text) {}

  void addTo(Routes routes, UnaryOperator<Handler> guard) {
    Function<Handler, Handler> wrap = guard.compose(TestClientRoutes::bounded);
    routes
        .write("POST", "/topics", "Creates a topic.", wrap.apply(this::createTopic))
        .needs(Permission.CREATE_TOPIC);
    routes
        .post("/records/send", "Writes a record.", wrap.apply(this::send))
        .needs(Permission.WRITE_TOPIC)
        .maxBodyBytes(MAX_SEND_BYTES);
    routes
        .post("/records/read", "The committed records.", wrap.apply(this::read))
        .needs(Permission.READ_TOPIC);
    routes.get(
        "/report",
        "What the broker has seen.",
        wrap.apply(call -> new Report(clients.apply(call).report())));
    Route.Kind wait = Route.Kind.WAIT;
    routes
        .add(wait, "POST", "/records/await", "Waits for records.", wrap.apply(this::await))
        .needs(Permission.READ_TOPIC);
    routes
        .add(
            wait,
            "POST",
            "/groups/await-caught-up",
            "Waits for commits.",
            wrap.apply(this::caughtUp))
        .needs(Permission.DESCRIBE_GROUP);
    routes
        .add(
            wait,
            "POST",
            "/groups/await-assignment",
            "Waits for members.",
            wrap.apply(this::assigned))
        .needs(Permission.DESCRIBE_GROUP);
  }

  /** Charges the body to the budget, and gives a timeout its status. */
  private static Handler bounded(Handler handler) {
    return call -> {
      TestMemory.Claim heap = TestMemory.OF_JVM.claim();
      call.atEnd(heap::close);
      heap.add((long) BODY_COPIES * call.bytes().length);
      try {
        return handler.handle(call);
      } catch (AssertionError timeout) {
        throw new HttpException(TIMED_OUT, String.valueOf(timeout.getMessage()));
      }
    };
  }

  private Object createTopic(Call call) {
    Topic topic = call.body(Topic.class);
    clients
        .apply(call)
        .createTopic(
            required("name", topic.name),
            Objects.requireNonNullElse(topic.partitions, 1),
            Objects.requireNonNullElse(topic.configs, Map.of()),
            DEFAULT_TIMEOUT);
    return state.get();
  }

  private Reply send(Call call) {
    NewRecord record = call.body(NewRecord.class);
    call.user().require(Permission.WRITE_TOPIC, required("topic", record.topic()));
    for (StoredRecord.Header header : record.headers()) {
      required("headers.key", required("headers.key", header).key());
    }
    return streamed(clients.apply(call).send(record, DEFAULT_TIMEOUT));
  }

  private Reply read(Call call) {
    String topic = readable(call, call.body(Read.class).topic);
    return streamed(new Records(clients.apply(call).records(topic, DEFAULT_TIMEOUT)));
  }

  private Reply await(Call call) {
    AwaitRecords wait = call.body(AwaitRecords.class);
    String topic = readable(call, wait.topic);
    int count = required("count", wait.count);
    return streamed(
        new Records(clients.apply(call).awaitRecords(topic, count, timeout(wait.timeoutMs))));
  }

  private Object caughtUp(Call call) {
    AwaitCaughtUp wait = call.body(AwaitCaughtUp.class);
    List<String> topics =
        wait.topics == null
            ? List.of()
            : wait.topics.stream().map(one -> required("topics", one)).distinct().toList();
    topics.forEach(topic -> call.user().require(Permission.DESCRIBE_TOPIC, topic));
    clients
        .apply(call)
        .awaitCaughtUp(describable(call, wait.group), topics, timeout(wait.timeoutMs));
    return state.get();
  }

  private Object assigned(Call call) {
    AwaitAssignment wait = call.body(AwaitAssignment.class);
    clients
        .apply(call)
        .awaitAssignment(
            describable(call, wait.group),
            Objects.requireNonNullElse(wait.members, 1),
            timeout(wait.timeoutMs));
    return state.get();
  }

  private static String readable(Call call, @Nullable String given) {
    String topic = required("topic", given);
    call.user().require(Permission.READ_TOPIC, topic);
    return topic;
  }

  private static String describable(Call call, @Nullable String given) {
    String group = required("group", given);
    call.user().require(Permission.DESCRIBE_GROUP, group);
    return group;
  }

  private static Duration timeout(@Nullable Long ms) {
    return ms == null ? DEFAULT_TIMEOUT : Duration.ofMillis(ms);
  }

  private static <T> T required(String field, @Nullable T value) {
    if (value == null) {
      throw HttpException.badRequest("The field " + field + " is required.");
    }
    return value;
  }

  /** The limits of a read bound it, and they are above that of a buffered response. */
  private static Reply streamed(Object value) {
    return Reply.stream("application/json", out -> Json.mapper().writeValue(out, value));
  }
}
