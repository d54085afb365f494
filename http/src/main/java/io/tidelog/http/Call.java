package io.tidelog.http;

import io.tidelog.protocol.OneLine;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.BooleanSupplier;

/**
 * One request, as its handler sees it. A missing or invalid value throws an {@link HttpException}
 * with status 400.
 */
public final class Call {
  private static final int MAX_VALUE_CHARS = 4096;
  private static final int MAX_PARAMS = 1000;

  /**
   * What the client sent.
   *
   * @param path the decoded values of the pattern's names
   * @param rawQuery null if there is none
   */
  public record Input(Map<String, String> path, String rawQuery, Client client, byte[] body) {}

  private final Input input;
  private final Map<String, List<String>> query = new LinkedHashMap<>();
  private final User user;
  private final BooleanSupplier isOverdue;
  private final List<Runnable> atEnd = new ArrayList<>();
  private long readBytes;

  public Call(Route route, Input input, User user, BooleanSupplier isOverdue) {
    this.input = input;
    this.user = user;
    this.isOverdue = isOverdue;
    // Probes, scrapers and the clients of a registry add parameters of their own.
    boolean isStrict =
        route.kind() != Route.Kind.HEALTH
            && route.kind() != Route.Kind.METRICS
            && route.kind() != Route.Kind.REGISTRY;
    String[] pairs = input.rawQuery() == null ? new String[0] : input.rawQuery().split("&", -1);
    if (pairs.length > MAX_PARAMS) {
      throw HttpException.badRequest("A request may have at most " + MAX_PARAMS + " parameters.");
    }
    for (String pair : pairs) {
      if (!pair.isEmpty()) {
        add(pair.split("=", 2), route, isStrict);
      }
    }
  }

  private void add(String[] pair, Route route, boolean isStrict) {
    String name = URLDecoder.decode(pair[0], StandardCharsets.UTF_8);
    String value = pair.length == 1 ? "" : URLDecoder.decode(pair[1], StandardCharsets.UTF_8);
    if (isStrict && !route.params().containsKey(name)) {
      throw HttpException.badRequest(
          "Unknown parameter \"%s\". This request takes %s."
              .formatted(
                  OneLine.of(name),
                  route.params().isEmpty() ? "none" : String.join(", ", route.params().keySet())));
    }
    if (value.length() > MAX_VALUE_CHARS) {
      throw invalid(name, value, "at most " + MAX_VALUE_CHARS + " characters");
    }
    query.computeIfAbsent(name, unused -> new ArrayList<>()).add(value);
  }

  /** The decoded segment that {@code {name}} matched. */
  public String path(String name) {
    String value = input.path().get(name);
    if (value == null) {
      throw new IllegalArgumentException("The pattern has no {" + name + "}");
    }
    return value;
  }

  public int pathInt(String name, int min, int max) {
    return (int) pathLong(name, min, max);
  }

  public long pathLong(String name, long min, long max) {
    return parse(name, path(name), min, max);
  }

  /** Whether the query has this parameter. */
  public boolean has(String name) {
    return query.containsKey(name);
  }

  /** A required query parameter. */
  public String text(String name) {
    if (!has(name)) {
      throw HttpException.badRequest("The parameter " + name + " is required.");
    }
    return text(name, null);
  }

  public String text(String name, String fallback) {
    List<String> values = texts(name);
    if (values.size() > 1) {
      throw HttpException.badRequest("The parameter " + name + " may be given only once.");
    }
    return values.isEmpty() ? fallback : values.get(0);
  }

  /** All values of a parameter that may be repeated. */
  public List<String> texts(String name) {
    return query.getOrDefault(name, List.of());
  }

  /** False if the parameter is missing, true if it has no value. */
  public boolean flag(String name) {
    String value = text(name, "false");
    return switch (value) {
      case "", "true", "1" -> true;
      case "false", "0" -> false;
      default -> throw invalid(name, value, "true or false");
    };
  }

  public int integer(String name, int fallback, int min, int max) {
    return (int) number(name, fallback, min, max);
  }

  public long number(String name, long fallback, long min, long max) {
    return optionalNumber(name, min, max).orElse(fallback);
  }

  public OptionalLong optionalNumber(String name, long min, long max) {
    return has(name) ? OptionalLong.of(parse(name, text(name), min, max)) : OptionalLong.empty();
  }

  /** A constant of the fallback's enum, written in lower case with hyphens. */
  public <E extends Enum<E>> E choice(String name, E fallback) {
    if (!has(name)) {
      return fallback;
    }
    List<String> choices = new ArrayList<>();
    for (E constant : fallback.getDeclaringClass().getEnumConstants()) {
      String choice = constant.name().toLowerCase(Locale.ROOT).replace('_', '-');
      if (choice.equalsIgnoreCase(text(name))) {
        return constant;
      }
      choices.add(choice);
    }
    throw invalid(name, text(name), "one of " + String.join(", ", choices));
  }

  /** The JSON body. A missing field is null or 0, and an unknown one is rejected. */
  public <T> T body(Class<T> type) {
    if (input.body().length == 0) {
      throw HttpException.badRequest("This request needs a JSON body.");
    }
    return Json.read(input.body(), type);
  }

  /** The body as it was sent. */
  public byte[] bytes() {
    return input.body();
  }

  public Optional<String> header(String name) {
    return Optional.ofNullable(client().headers().apply(name));
  }

  public Client client() {
    return input.client();
  }

  public User user() {
    return user;
  }

  /** Counts stored bytes that the handler has read. They are charged if the response is smaller. */
  public void countRead(long bytes) {
    readBytes += bytes;
  }

  public long readBytes() {
    return readBytes;
  }

  /** Runs the action once the response is sent, or has failed. */
  public void atEnd(Runnable action) {
    atEnd.add(action);
  }

  /** For the server. */
  public void end() {
    atEnd.forEach(Runnable::run);
  }

  /** Whether a long loop should return what it has: its time is up, or the console is stopping. */
  public boolean isOverdue() {
    return isOverdue.getAsBoolean();
  }

  /**
   * For a long loop that cannot return a part of its result.
   *
   * @throws HttpException with status 503 if the request is overdue
   */
  public void requireTime() {
    if (isOverdue()) {
      throw HttpException.unavailable("The request takes too long. Select fewer partitions.");
    }
  }

  private static long parse(String name, String value, long min, long max) {
    String expected = "a whole number from " + min + (max == Long.MAX_VALUE ? "" : " to " + max);
    long number;
    try {
      number = Long.parseLong(value);
    } catch (NumberFormatException e) {
      throw invalid(name, value, expected);
    }
    if (number < min || number > max) {
      throw invalid(name, value, expected);
    }
    return number;
  }

  private static HttpException invalid(String name, String value, String expected) {
    return HttpException.badRequest(
        "Invalid value \"%s\" for %s: expected %s."
            .formatted(OneLine.of(value), OneLine.of(name), expected));
  }
}
