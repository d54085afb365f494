package io.tidelog.feature;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tidelog.health.ReportConfigs;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;

/**
 * The form of a {@link NodeCall} whose query and result are records. The request's first key is the
 * name, and its other keys are the pieces of the query as JSON. The result comes in read-only
 * configs with that name. Nodes of different versions read both, so only add fields that may be
 * absent.
 *
 * @param permission see {@link NodeCall#permission}
 */
public record JsonCall<Q, R>(
    String name, Permission permission, Class<Q> queryType, Class<R> resultType) {
  /** A string of Kafka's protocol has at most 32,767 bytes. */
  private static final int PIECE_CHARS = 10_000;

  /** A parsed string or object with its place in a list, without its text. */
  private static final int VALUE_BYTES = 64;

  /** A single node that nobody asks does not load Jackson. */
  private static final class Json {
    static final JsonMapper MAPPER =
        JsonMapper.builder().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES).build();
  }

  public DescribeConfigsRequestData request(int broker, Q query) {
    return ReportConfigs.request(
        broker, Stream.concat(Stream.of(name), pieces(query, _ -> {}).stream()).toList());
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

  /**
   * The broker's side. It charges the query before it parses it, and the result while it writes it.
   *
   * @param work returns null if this broker has no result
   */
  public NodeCall servedBy(
      BiFunction<Q, NodeCall.Asked, CompletableFuture<? extends @Nullable R>> work) {
    return new NodeCall(
        name,
        permission,
        asked -> {
          asked.arguments().forEach(piece -> asked.heap().accept(parsedBytes(piece)));
          return work.apply(query(asked.request()), asked)
              .thenApply(result ->
                  responseOf(
                      asked.broker(), result == null ? List.of() : pieces(result, asked.heap())));
        });
  }

  /**
   * An upper bound: a value follows each of these characters, and parsing copies the text twice.
   */
  private static long parsedBytes(String piece) {
    return 4L * piece.length()
        + VALUE_BYTES * piece.chars().filter(c -> c == ',' || c == '[' || c == '{').count();
  }

  public DescribeConfigsResponseData response(int broker, R result) {
    return responseOf(broker, pieces(result, _ -> {}));
  }

  private DescribeConfigsResponseData responseOf(int broker, List<String> pieces) {
    return ReportConfigs.response(
        broker,
        pieces.stream()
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

  private static List<String> pieces(Object value, LongConsumer heap) {
    Pieces pieces = new Pieces(heap);
    try {
      Json.MAPPER.writeValue(pieces, value);
    } catch (IOException e) {
      throw e.getCause() instanceof ApiException overBudget
          ? overBudget
          : new UncheckedIOException(e);
    }
    pieces.endPiece();
    return pieces.all;
  }

  /** Never holds the whole text in one string. */
  private static final class Pieces extends Writer {
    final List<String> all = new ArrayList<>();
    private final StringBuilder piece = new StringBuilder();
    private final LongConsumer heap;

    Pieces(LongConsumer heap) {
      this.heap = heap;
    }

    @Override
    public void write(char[] chars, int from, int count) {
      for (int i = from; i < from + count; i++) {
        boolean splitsPair = piece.length() == PIECE_CHARS && Character.isLowSurrogate(chars[i]);
        if (piece.length() >= PIECE_CHARS && !splitsPair) {
          endPiece();
        }
        piece.append(chars[i]);
      }
    }

    void endPiece() {
      String text = piece.toString();
      heap.accept(3L * Utils.utf8Length(text)); // Encoding copies it twice.
      all.add(text);
      piece.setLength(0);
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
