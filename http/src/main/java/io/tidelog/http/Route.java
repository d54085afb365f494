package io.tidelog.http;

import io.tidelog.security.acl.Permission;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** A method, a path pattern, its handler and its documentation. */
public final class Route {
  private static final int DEFAULT_BODY_BYTES = 1 << 20;
  private static final int MAX_BODY_BYTES = 16 << 20;

  /** Decides who may call a route, and which requests it queues with. */
  public enum Kind {
    /** Changes no data. */
    READ,
    /** Changes data, so it needs a writable console. */
    WRITE,
    /** Changes no data, but scans a log or holds whole batches in memory. */
    SCAN,
    /** Changes no data, and may wait for minutes. */
    WAIT,
    /** Also served on the metrics address. */
    METRICS,
    /** Needs no login and never queues. Also served on the metrics address. */
    HEALTH,
    /** Logs in or out, so it needs no login. */
    SESSION,
    /** Part of the schema registry's API, which has an address of its own. */
    REGISTRY
  }

  /**
   * A request that works on topic {@code orders}, group {@code billing} and transactional id {@code
   * payments}.
   *
   * @param body JSON, or null
   */
  public record Example(String url, String body) {}

  /** What a user gets without a permission. The handler checks it, and tests deny each one. */
  public enum Denial {
    /** Status 403. */
    REJECTED,
    /** A response without the resources on which the user lacks it. */
    LEFT_OUT
  }

  private final Kind kind;
  private final String method;
  private final String pattern;
  private final String[] segments;
  private final String summary;
  private final Handler handler;
  private final Map<String, String> params = new LinkedHashMap<>();
  private final List<Example> examples = new ArrayList<>();
  private final Map<Permission, Denial> permissions = new EnumMap<>(Permission.class);
  private boolean isForAnybody;
  private int maxBodyBytes = DEFAULT_BODY_BYTES;

  Route(Kind kind, String method, String pattern, String summary, Handler handler) {
    this.kind = kind;
    this.method = method;
    this.pattern = pattern;
    this.segments = pattern.split("/", -1);
    this.summary = summary;
    this.handler = handler;
    this.isForAnybody = kind == Kind.HEALTH || kind == Kind.SESSION;
  }

  /** Declares a permission without which the request is rejected. */
  public Route needs(Permission permission) {
    permissions.put(permission, Denial.REJECTED);
    return this;
  }

  /** Declares that the response has only the resources on which the user has this permission. */
  public Route filtersBy(Permission permission) {
    permissions.put(permission, Denial.LEFT_OUT);
    return this;
  }

  /** Declares that the response says nothing about a resource that ACLs protect. */
  public Route forAnybody() {
    isForAnybody = true;
    return this;
  }

  /** No site serves a route without such a declaration. */
  public boolean declaresAccess() {
    return isForAnybody || !permissions.isEmpty();
  }

  public Map<Permission, Denial> permissions() {
    return Collections.unmodifiableMap(permissions);
  }

  /** Declares a query parameter. A request with an undeclared one is rejected. */
  public Route param(String name, String description) {
    params.put(name, description);
    return this;
  }

  /** Adds an example for the API index. The access tests send it too. */
  public Route example(String url) {
    return example(url, null);
  }

  /** Adds an example with a JSON body. */
  public Route example(String url, String body) {
    examples.add(new Example(url, body));
    return this;
  }

  /** Replaces the limit of 1 MiB for the request body. */
  public Route maxBodyBytes(int limit) {
    if (limit > MAX_BODY_BYTES) {
      throw new IllegalArgumentException("A body may have at most " + MAX_BODY_BYTES + " bytes");
    }
    maxBodyBytes = limit;
    return this;
  }

  public int maxBodyBytes() {
    return maxBodyBytes;
  }

  public Kind kind() {
    return kind;
  }

  public String method() {
    return method;
  }

  public String pattern() {
    return pattern;
  }

  public String summary() {
    return summary;
  }

  public Handler handler() {
    return handler;
  }

  /** The description of each query parameter, by name. */
  public Map<String, String> params() {
    return Collections.unmodifiableMap(params);
  }

  public List<Example> examples() {
    return Collections.unmodifiableList(examples);
  }

  /** The decoded value of each {@code {name}}, or empty if the path does not match. */
  public Optional<Map<String, String>> match(String rawPath) {
    String[] given = rawPath.split("/", -1);
    if (given.length != segments.length) {
      return Optional.empty();
    }
    Map<String, String> values = new HashMap<>();
    for (int i = 0; i < segments.length; i++) {
      String segment = segments[i];
      if (segment.startsWith("{") && !given[i].isEmpty()) {
        values.put(
            segment.substring(1, segment.length() - 1),
            URLDecoder.decode(given[i].replace("+", "%2B"), StandardCharsets.UTF_8));
      } else if (!segment.equals(given[i])) {
        return Optional.empty();
      }
    }
    return Optional.of(values);
  }

  @Override
  public String toString() {
    return method + " " + pattern;
  }
}
