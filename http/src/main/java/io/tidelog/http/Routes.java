package io.tidelog.http;

import io.tidelog.http.Route.Kind;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The routes of one console. A pattern is a path in which {@code {name}} matches one segment. A
 * summary is a sentence for the API index.
 */
public final class Routes {
  private static final String GET = "GET";

  private final List<Route> routes = new ArrayList<>();
  private final List<AutoCloseable> resources = new ArrayList<>();

  /** A request that changes nothing. */
  public Route get(String pattern, String summary, Handler handler) {
    return add(Kind.READ, GET, pattern, summary, handler);
  }

  /** A POST that computes something or starts a job, and changes no data. */
  public Route post(String pattern, String summary, Handler handler) {
    return job("POST", pattern, summary, handler);
  }

  /** Like {@link #post}, for any method but GET. */
  public Route job(String method, String pattern, String summary, Handler handler) {
    return add(Kind.READ, notGet(method), pattern, summary, handler);
  }

  /** A request that changes data. Only a writable console accepts it. */
  public Route write(String method, String pattern, String summary, Handler handler) {
    return add(Kind.WRITE, notGet(method), pattern, summary, handler);
  }

  /** A GET that reads stored batches. Few run at once, since they use the broker's heap. */
  public Route scan(String pattern, String summary, Handler handler) {
    return add(Kind.SCAN, GET, pattern, summary, handler);
  }

  /** A scrape. Where the console has a login, it needs Describe on the cluster. */
  public Route metrics(String pattern, String summary, Handler handler) {
    return add(Kind.METRICS, GET, pattern, summary, handler).needs(Permission.DESCRIBE_CLUSTER);
  }

  /** A health check. Anybody may call it, and its handler must not block. */
  public Route health(String pattern, String summary, Handler handler) {
    return add(Kind.HEALTH, GET, pattern, summary, handler);
  }

  /** Adds a route of any kind. */
  public Route add(Kind kind, String method, String pattern, String summary, Handler handler) {
    for (Route other : routes) {
      if (other.method().equals(method) && other.pattern().equals(pattern)) {
        throw new IllegalArgumentException(other + " is registered twice");
      }
    }
    Route route = new Route(kind, method, pattern, summary, handler);
    routes.add(route);
    return route;
  }

  /** Closes this at shutdown, before the broker stops. */
  public void onClose(AutoCloseable resource) {
    resources.add(resource);
  }

  /** All routes, in the order of registration. */
  public List<Route> all() {
    return Collections.unmodifiableList(routes);
  }

  /** What was passed to {@link #onClose}. */
  public List<AutoCloseable> resources() {
    return Collections.unmodifiableList(resources);
  }

  private static String notGet(String method) {
    if (method.equals(GET)) {
      throw new IllegalArgumentException("A GET must not change state");
    }
    return method;
  }
}
