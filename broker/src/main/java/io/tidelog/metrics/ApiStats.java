package io.tidelog.metrics;

import java.util.Collections;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * The completed requests of one API since startup.
 *
 * @param latency from the start of each request until its response was encoded
 * @param versions the number of requests of each version
 * @param errors how often each error code other than NONE was returned, at any level of a response
 * @param denied requests whose response has an authorization error
 * @param throttled requests that a quota delayed
 * @param throttleMs the sum of these delays
 */
public record ApiStats(
    ApiKeys api,
    Distribution latency,
    Map<Short, Long> versions,
    Map<Errors, Long> errors,
    long denied,
    long throttled,
    long throttleMs) {

  /** Those of an API that has had no request. */
  public static ApiStats unused(ApiKeys api) {
    return new ApiStats(api, Distribution.EMPTY, Map.of(), Map.of(), 0, 0, 0);
  }

  ApiStats plus(ApiStats other) {
    return new ApiStats(
        api,
        latency.plus(other.latency),
        sum(versions, other.versions),
        sum(errors, other.errors),
        denied + other.denied,
        throttled + other.throttled,
        throttleMs + other.throttleMs);
  }

  private static <K extends Comparable<K>> Map<K, Long> sum(Map<K, Long> one, Map<K, Long> other) {
    Map<K, Long> sum = new TreeMap<>(one);
    other.forEach((key, count) -> sum.merge(key, count, Long::sum));
    return Collections.unmodifiableMap(sum);
  }
}
