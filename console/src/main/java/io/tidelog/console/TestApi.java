package io.tidelog.console;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.console.backend.ClientLoop;
import io.tidelog.faults.InjectedFaults;
import io.tidelog.faults.MovableClock;
import io.tidelog.faults.TestControls;
import io.tidelog.http.Call;
import io.tidelog.http.Handler;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.http.User;
import io.tidelog.http.access.Gate;
import io.tidelog.http.server.Site;
import io.tidelog.http.server.WebServer;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.testclient.LocalBroker;
import io.tidelog.testclient.LocalClient;
import io.tidelog.testclient.MetadataWatch;
import io.tidelog.testclient.TestMemory;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The HTTP address for faults, the clock, resets and a test's records. It outlives the brokers that
 * resets replace.
 */
public final class TestApi implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TestApi.class);

  /** With the limit on faults, this bounds their heap. */
  private static final int MAX_BODY_BYTES = 1024;

  /** The node under test. A request holds its monitor, except while it sends, reads or waits. */
  public interface Node {
    BrokerInternals internals();

    TestControls controls();

    TestControls.Run run();

    MetadataWatch watch();

    Optional<String> schemaRegistryUrl();

    /** Replaces the broker, its controls and its run. */
    void reset();
  }

  /** The body of a request. A field that it leaves out is null. */
  record NewFault(
      String api,
      Integer count,
      String error,
      Long delayMs,
      boolean drop,
      String topic,
      String group,
      String clientId) {}

  record Fault(
      long id,
      String api,
      String effect,
      String topic,
      String group,
      String clientId,
      int fired,
      int pending) {
    static Fault of(InjectedFaults.Status fault) {
      Map<String, String> filter = fault.filter();
      return new Fault(
          fault.id(),
          fault.api().name,
          fault.effect(),
          filter.get("topic"),
          filter.get("group"),
          filter.get("client_id"),
          fault.fired(),
          fault.pending());
    }
  }

  record Advance(Long ms) {}

  record State(
      long nowMs,
      boolean diskFull,
      List<Fault> faults,
      String bootstrapServers,
      Optional<String> schemaRegistryUrl,
      boolean paused) {}

  private final Node node;
  private final ConsoleSettings settings;
  private final Routes routes = new Routes();
  private final Site site;
  private final WebServer server;
  private final String url;
  private final ClientLoop loop = new ClientLoop("tidelog-test-client");

  /** Changes at each reset and at shutdown, which ends the waits. */
  private final AtomicInteger generation = new AtomicInteger();

  /** Starts to serve, with settings from {@link ConsoleSettings#ofTestApi}. */
  public TestApi(Node node, ConsoleSettings settings) throws IOException {
    this.node = node;
    this.settings = settings;
    routes.get("/state", "The clock, the disk and the faults.", guarded(call -> state()));
    routes
        .write(
            "POST",
            "/faults",
            "Adds a fault.",
            guarded(call -> Fault.of(add(call.body(NewFault.class)))))
        .maxBodyBytes(MAX_BODY_BYTES);
    action(
        "/faults/clear", "Removes all faults, frees the disk and ends a pause.", call -> clear());
    action("/connections/close", "Disconnects all clients.", call -> node.run().closeConnections());
    action("/disk/fill", "Makes the disk appear full.", call -> node.run().setDiskFull(true));
    action("/disk/free", "Frees the disk.", call -> node.run().setDiskFull(false));
    action("/pause", "Stops reading and responding.", call -> node.run().pause());
    action("/resume", "Ends a pause.", call -> node.run().resume());
    action("/clock/advance", "Moves the clock forward.", call -> advance(call.body(Advance.class)));
    action("/reset", "Deletes all data.", call -> reset());
    new TestClientRoutes(this::clientOf, this::state).addTo(routes, this::withStatuses);
    routes.all().forEach(route -> route.needs(Permission.ALTER_CLUSTER)); // The site checks it.
    site = new Site(Site.Mode.TEST_API, routes.all(), settings.siteCheck(), gate());

    ServerSettings values = node.internals().node().cache().settings();
    var connections =
        new ConnectionQuotas(values, Limits.of(values, Platform.SYSTEM), new MovableClock());
    var endpoint =
        new WebServer.Endpoint(
            "test-api",
            settings.console(),
            settings.usesTls()
                ? peer -> node.internals().secured().get(settings.listener()).newEngine(peer)
                : null);
    server = WebServer.start(endpoint, connections, site, System::nanoTime);
    url = endpoint.url(server.port());
    LOG.warn("The test API is at {}. It can inject faults and delete all data.", url);
  }

  public String url() {
    return url;
  }

  private LocalClient clientOf(Call call) {
    User user = call.user();
    synchronized (node) {
      int begun = generation.get();
      var broker = new LocalBroker(node.internals(), loop, loop::execute, user.peer(), user::may);
      return new LocalClient(
          () -> {
            if (generation.get() != begun) {
              throw new IllegalStateException("The broker was reset or shut down meanwhile.");
            }
            return List.of(broker);
          },
          node.watch(),
          node.controls().clock(),
          call::atEnd);
    }
  }

  private Gate gate() throws IOException {
    return settings.gate(node.internals(), settings.sessions(node.internals()));
  }

  private interface Action {
    void run(Call call) throws IOException;
  }

  private void action(String path, String summary, Action action) {
    Handler handler =
        call -> {
          action.run(call);
          return state();
        };
    routes.write("POST", path, summary, guarded(handler));
  }

  private Handler guarded(Handler handler) {
    return withStatuses(call -> {
      synchronized (node) {
        return handler.handle(call);
      }
    });
  }

  private Handler withStatuses(Handler handler) {
    return call -> {
      try {
        return handler.handle(call);
      } catch (IllegalArgumentException e) {
        throw HttpException.badRequest(e.getMessage());
      } catch (TopicAuthorizationException e) {
        throw HttpException.forbidden(e.getMessage());
      } catch (TestMemory.FullException e) {
        throw HttpException.unavailable(e.getMessage());
      } catch (IllegalStateException e) {
        throw HttpException.conflict(e.getMessage());
      }
    };
  }

  private State state() {
    synchronized (node) {
      TestControls controls = node.controls();
      return new State(
          controls.clock().millis(),
          controls.disk().isFull(),
          controls.faults().list(Map.of()).stream().map(Fault::of).toList(),
          node.internals().firstAddress(),
          node.schemaRegistryUrl(),
          node.run().isPaused());
    }
  }

  private InjectedFaults.Status add(NewFault fault) {
    List<Boolean> effects = List.of(fault.error != null, fault.delayMs != null, fault.drop);
    if (fault.api == null || Collections.frequency(effects, true) != 1) {
      throw HttpException.badRequest(
          "A fault needs api, and exactly one of error, delayMs and drop.");
    }
    Map<String, String> filter = new HashMap<>();
    filter.put("topic", fault.topic);
    filter.put("group", fault.group);
    filter.put("client_id", fault.clientId);
    filter.values().removeIf(Objects::isNull);
    int count = Objects.requireNonNullElse(fault.count, 1);
    InjectedFaults faults = node.controls().faults();
    if (fault.drop) {
      return faults.drop(fault.api, filter, count);
    }
    return fault.error != null
        ? faults.fail(fault.api, filter, count, fault.error)
        : faults.delay(fault.api, filter, count, Duration.ofMillis(fault.delayMs));
  }

  private void clear() {
    node.controls().faults().clear(Map.of());
    node.run().resume();
    node.run().setDiskFull(false);
  }

  private void advance(Advance advance) {
    if (advance.ms == null) {
      throw HttpException.badRequest("The field ms is required.");
    }
    node.run().advanceClock(Duration.ofMillis(advance.ms));
  }

  private void reset() throws IOException {
    generation.incrementAndGet();
    node.reset();
    site.replaceGate(gate());
  }

  @Override
  public void close() {
    generation.incrementAndGet();
    site.drain();
    server.close();
    loop.close();
  }
}
