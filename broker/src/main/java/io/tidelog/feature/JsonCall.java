package io.tidelog.feature;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tidelog.health.ReportConfigs;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * The form of a {@link NodeCall} whose query and result are records. The request's first key is the
 * name, and its other keys are the pieces of the query as JSON. The result comes in read-only
 * configs with that name. Nodes of different versions read both, so only add fields that may be
 * absent.
 */
public record JsonCall<Q, R>(String name, Class<Q> queryType, Class<R> resultType) {
  /** A string of Kafka's protocol has at most 32,767 bytes. */
  private static final int PIECE_CHARS = 10_000;

  /** A single node that nobody asks does not load Jackson. */
  private static final class Json {
    static final JsonMapper MAPPER =
        JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();
  }

  public DescribeConfigsRequestData request(int broker, Q query) {
    return ReportConfigs.request(
        broker, Stream.concat(Stream.of(name), pieces(query).stream()).toList());
  }

  public boolean isAskedBy(DescribeConfigsRequestData request, int broker) {
    return ReportConfigs.startsWith(request, broker, name);
  }

  /**
   * The query of a request for which {@link #isAskedBy} holds.
   *
   * @throws org.apache.kafka.common.errors.InvalidRequestException it is malformed
   */
  public Q query(DescribeConfigsRequestData request) {
    List<String> keys = request.resources().get(0).configurationKeys();
    return parse(keys.subList(1, keys.size()), queryType)
        .orElseThrow(
            () -> Errors.INVALID_REQUEST.exception("The query of " + name + " is invalid."));
  }

  public DescribeConfigsResponseData response(int broker, R result) {
    return ReportConfigs.response(
        broker,
        pieces(result).stream()
            .map(piece ->
                new DescribeConfigsResourceResult().setName(name).setValue(piece).setReadOnly(true))
            .toList());
  }

  /** Empty if the broker does not know the call or denies it, or if the result is malformed. */
  public Optional<R> result(DescribeConfigsResponseData response) {
    List<String> pieces =
        response.results().stream()
            .flatMap(result -> result.configs().stream())
            .filter(config -> config.name().equals(name) && config.readOnly())
            .map(DescribeConfigsResourceResult::value)
            .toList();
    return parse(pieces, resultType);
  }

  private static <T> Optional<T> parse(List<String> pieces, Class<T> type) {
    try {
      return Optional.ofNullable(Json.MAPPER.readValue(String.join("", pieces), type));
    } catch (JsonProcessingException malformed) {
      return Optional.empty();
    }
  }

  private static List<String> pieces(Object value) {
    String json;
    try {
      json = Json.MAPPER.writeValueAsString(value);
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
    List<String> pieces = new ArrayList<>();
    for (int from = 0; from < json.length(); ) {
      int to = Math.min(json.length(), from + PIECE_CHARS);
      to += Character.isHighSurrogate(json.charAt(to - 1)) ? 1 : 0;
      pieces.add(json.substring(from, to));
      from = to;
    }
    return pieces;
  }
}
