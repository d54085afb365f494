package io.tidelog.http.server;

import io.tidelog.http.Call;
import io.tidelog.http.Client;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Route;
import io.tidelog.http.Route.Kind;
import io.tidelog.http.User;
import io.tidelog.http.access.Gate;
import io.tidelog.http.access.Lane;
import io.tidelog.http.access.SiteCheck;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What one address serves. Every request passes through {@link #serve}, so the rules for all routes
 * are here. Thread-safe.
 */
public final class Site {
  private static final Logger LOG = LoggerFactory.getLogger(Site.class);

  private static final long REQUEST_NANOS = TimeUnit.SECONDS.toNanos(10);
  private static final long DRAIN_S = 5;
  private static final int ALL_HANDLERS = 1000;

  /** What a site has besides metrics and health checks. */
  public enum Mode {
    METRICS_ONLY,
    READ_ONLY,
    WRITABLE,
    /** Only the routes of the schema registry. */
    REGISTRY,
    /** Only the routes of the test API. */
    TEST_API
  }

  private final Mode mode;
  private final List<Route> routes;
  private final SiteCheck hosts;
  private volatile Gate gate;
  private final StaticFiles files = new StaticFiles();
  private final Lane requests = new Lane("requests", 6, 24);
  private final Lane scans = new Lane("reads of records", 2, 14);
  private final Lane waits = new Lane("waits", 64, 0);
  private final Lane scrapes = new Lane("scrapes", 2, 4);

  /**
   * Checking the largest schema takes a quarter of a small heap. All producers of a site may
   * register theirs at once.
   */
  private final Lane parses =
      new Lane(
          "schemas", (int) Math.max(1, Math.min(4, Runtime.getRuntime().maxMemory() >> 29)), 108);

  private final Lane lookups = new Lane("lookups", 8, 104);

  /** Consumers need these, and they do not wait for a leader as the others do. */
  private final Lane ids = new Lane("lookups of ids", 8, Workers.MAX_THREADS);

  /** Each running handler holds a permit, so that {@link #drain} can wait for them. */
  private final Semaphore handlers = new Semaphore(ALL_HANDLERS);

  private final PeerFaults failures = new PeerFaults(LOG::error, System::nanoTime);

  private volatile boolean isDraining;

  private record Match(Route route, Map<String, String> path) {}

  public Site(Mode mode, List<Route> routes, SiteCheck hosts, Gate gate) {
    List<Route> undeclared = routes.stream().filter(route -> !route.declaresAccess()).toList();
    if (!undeclared.isEmpty()) {
      throw new IllegalArgumentException("These routes declare no permission: " + undeclared);
    }
    this.mode = mode;
    this.routes =
        routes.stream()
            .filter(route ->
                mode != Mode.METRICS_ONLY
                    || route.kind() == Kind.METRICS
                    || route.kind() == Kind.HEALTH)
            .toList();
    this.hosts = hosts;
    this.gate = gate;
  }

  /** Checks later requests against the users and ACLs of another broker. */
  public void replaceGate(Gate next) {
    gate = next;
  }

  /** Rejects all further requests but health checks, and waits briefly for the running ones. */
  public void drain() {
    isDraining = true;
    try {
      if (handlers.tryAcquire(ALL_HANDLERS, DRAIN_S, TimeUnit.SECONDS)) {
        handlers.release(ALL_HANDLERS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Responds to one request.
   *
   * @throws IOException if the connection must be closed
   */
  void serve(Exchange exchange) throws IOException {
    HttpException error;
    try {
      respond(exchange);
      return;
    } catch (HttpException e) {
      error = e;
    } catch (Exception | AssertionError | LinkageError | StackOverflowError e) {
      if (e instanceof IOException lostClient && exchange.hasResponded()) {
        throw lostClient;
      }
      failures.log(
          exchange.peer(),
          e.getClass().getName(),
          () -> "The console failed to serve " + describe(exchange) + ": " + Utils.stackTrace(e));
      error = new HttpException(500, "The request failed. The broker's log has the cause.");
    }
    if (exchange.hasResponded()) {
      throw new IOException("The response is incomplete");
    }
    exchange.send(
        withAdvice(mode == Mode.REGISTRY ? error.registryReply() : error.reply(), exchange));
  }

  private Reply withAdvice(Reply error, Exchange exchange) {
    if (error.status() == 401) {
      // Basic would make a browser show its own dialog over the login page.
      boolean isBrowser = exchange.header("Sec-Fetch-Site") != null;
      boolean isBasic = !isBrowser && gate.methods().contains("password");
      return error.withHeader(
          "WWW-Authenticate", (isBasic ? "Basic" : "Bearer") + " realm=\"Tidelog\"");
    }
    if (error.status() == 405) {
      Set<String> methods = methodsOf(pathOf(exchange));
      return error.withHeader("Allow", methods.isEmpty() ? "GET" : String.join(", ", methods));
    }
    return error;
  }

  private void respond(Exchange exchange) throws Exception {
    Client client = exchange.client();
    hosts.checkHost(exchange.headers("Host"));
    SiteCheck.checkOrigin(
        exchange.headers("Origin"), exchange.header("Host"), client.tls() != null);
    if (mode == Mode.REGISTRY && exchange.header("Origin") != null) {
      throw HttpException.forbidden("The schema registry does not serve web pages' requests.");
    }
    Match match = find(exchange.method(), pathOf(exchange));
    if (match == null) {
      exchange.send(unrouted(exchange));
    } else if (match.route.kind() == Kind.HEALTH) {
      exchange.send(run(match, exchange, gate.anonymous(client), new byte[0]));
    } else {
      if (!isLinkToMetrics(match.route, exchange)) {
        SiteCheck.checkFetchSite(exchange.header("Sec-Fetch-Site"));
      }
      User user = admit(match.route, client);
      // Anybody can reach the metrics address, so its connections stay in the budget for logins.
      if (match.route.kind() != Kind.SESSION && mode != Mode.METRICS_ONLY) {
        exchange.loggedIn(user.principal());
      }
      byte[] body = exchange.method().equals("GET") ? new byte[0] : read(exchange, match.route);
      runInLane(match, exchange, user, body);
    }
  }

  /** Some clients of a registry end a path with a slash. */
  private String pathOf(Exchange exchange) {
    String path = exchange.rawPath();
    return mode == Mode.REGISTRY && path.length() > 1 && path.endsWith("/")
        ? path.substring(0, path.length() - 1)
        : path;
  }

  /** Prometheus links to its targets. The linking site cannot read the response. */
  private static boolean isLinkToMetrics(Route route, Exchange exchange) {
    return route.kind() == Kind.METRICS && "document".equals(exchange.header("Sec-Fetch-Dest"));
  }

  private static byte[] read(Exchange exchange, Route route) {
    try {
      return exchange.readBody(route.maxBodyBytes());
    } catch (IOException e) {
      throw HttpException.badRequest("The body is incomplete.");
    }
  }

  private User admit(Route route, Client client) {
    requireRunning();
    if (route.kind() == Kind.SESSION) {
      return gate.anonymous(client);
    }
    User user =
        gate.find(client).orElseThrow(() -> new HttpException(401, "This request needs a login."));
    if (route.kind() == Kind.METRICS) {
      user.require(Permission.DESCRIBE_CLUSTER);
    } else if (mode == Mode.TEST_API) {
      user.require(Permission.ALTER_CLUSTER);
    }
    if (route.kind() == Kind.WRITE && mode != Mode.WRITABLE && mode != Mode.TEST_API) {
      throw HttpException.forbidden(
          "The console is read-only. Start the broker with --console-writable to allow changes.");
    }
    return user;
  }

  private void runInLane(Match match, Exchange exchange, User user, byte[] body) throws Exception {
    Kind kind = match.route.kind();
    if (kind == Kind.SESSION) { // Logins have lanes of their own.
      exchange.send(run(match, exchange, user, body));
      return;
    }
    Lane lane =
        switch (kind) {
          case SCAN -> scans;
          case WAIT -> waits;
          case METRICS -> scrapes;
          case REGISTRY ->
              !exchange.method().equals("GET")
                  ? parses
                  : match.route.pattern().startsWith("/schemas/") ? ids : lookups;
          default -> requests;
        };
    Reply reply;
    String owner = user.principal() + " " + user.peer().remote().getHostString();
    lane.enter(owner);
    handlers.acquireUninterruptibly();
    try {
      requireRunning();
      reply = kind == Kind.SCAN ? scan(match, exchange, user) : run(match, exchange, user, body);
      if (reply.writer() != null) {
        exchange.send(reply);
        return;
      }
    } finally {
      handlers.release();
      lane.leave(owner);
    }
    exchange.send(reply); // Outside the lane, which a slow client must not hold.
  }

  /** Reads of records count as fetches. The check comes after the lane, where requests wait. */
  private Reply scan(Match match, Exchange exchange, User user) throws Exception {
    user.requireQuota(ApiKeys.FETCH);
    long startNanos = System.nanoTime();
    try {
      return run(match, exchange, user, new byte[0]);
    } finally {
      user.charge(ApiKeys.FETCH, 0, System.nanoTime() - startNanos);
    }
  }

  private Reply run(Match match, Exchange exchange, User user, byte[] body) throws Exception {
    Route route = match.route;
    long endNanos = System.nanoTime() + REQUEST_NANOS;
    Call call =
        new Call(
            route,
            new Call.Input(match.path, exchange.rawQuery(), exchange.client(), body),
            user,
            () -> isDraining || System.nanoTime() - endNanos >= 0);
    exchange.onClose(call::end);
    Object result = route.handler().handle(call);
    if (route.kind() == Kind.WRITE) {
      LOG.info(
          "Console request {} by {} from {}",
          describe(exchange),
          OneLine.of(user.principal().toString()),
          user.peer());
    }
    Reply reply =
        result instanceof Reply given
            ? given
            : result == null ? Reply.empty(204) : Reply.json(200, result);
    if (route.kind() == Kind.SCAN) {
      long sentBytes = reply.writer() == null ? reply.bytes().length : 0;
      user.charge(ApiKeys.FETCH, Math.max(call.readBytes(), sentBytes), 0);
    }
    return reply;
  }

  private void requireRunning() {
    if (isDraining) {
      throw HttpException.unavailable("Tidelog is shutting down.");
    }
  }

  /** Of the routes that match, the one with the most literal segments; null if there is none. */
  private Match find(String method, String rawPath) {
    Match best = null;
    for (Route route : routes) {
      Map<String, String> path =
          route.method().equals(method) ? route.match(rawPath).orElse(null) : null;
      if (path != null && (best == null || path.size() < best.path.size())) {
        best = new Match(route, path);
      }
    }
    return best;
  }

  private Set<String> methodsOf(String rawPath) {
    Set<String> methods = new TreeSet<>();
    for (Route route : routes) {
      route.match(rawPath).ifPresent(path -> methods.add(route.method()));
    }
    return methods;
  }

  private Reply unrouted(Exchange exchange) throws IOException {
    String path = pathOf(exchange);
    Set<String> methods = methodsOf(path);
    if (!methods.isEmpty()) {
      throw new HttpException(405, "This path takes " + String.join(", ", methods) + ".");
    }
    if (mode == Mode.METRICS_ONLY) {
      throw HttpException.notFound("This address serves only /metrics, /healthz and /readyz.");
    }
    if (mode == Mode.REGISTRY) {
      throw HttpException.notFound("HTTP 404 Not Found");
    }
    if (mode == Mode.TEST_API) {
      throw HttpException.notFound("The test API has no such path. It has " + routes + ".");
    }
    if (path.startsWith("/api/")) {
      throw HttpException.notFound("The API has no such path. GET /api lists its paths.");
    }
    if (!exchange.method().equals("GET")) {
      throw new HttpException(405, "This path takes GET.");
    }
    return files.get(path, exchange.header("If-None-Match"));
  }

  /** Without the query, which may hold the text of a search. */
  private static String describe(Exchange exchange) {
    return OneLine.of(exchange.method() + " " + exchange.rawPath());
  }
}
