package io.tidelog.protocol;

import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.RequestHeader;

/**
 * Turns a frame (without its length field) into a request:
 *
 * <pre>
 *  at  size  field           meaning
 *   0     2  api key         which API; must be supported
 *   2     2  api version     must be supported, except for ApiVersions, whose response lists the versions
 *   4     4  correlation id  returned in the response
 *   8     .  client id       length (2 bytes, -1 for null) and UTF-8; tagged fields follow in header version 2
 *   .     .  body            as the API and version say; bytes after it are ignored, as Kafka does
 * </pre>
 */
public final class RequestDecoder {
  private static final int SMALLEST_HEADER_BYTES = 8;
  private static final short FIRST_HEADER_WITH_TAGS = 2;

  /** Kafka's own table is a map with boxed keys. */
  private static final ApiKeys[] APIS_BY_KEY = apisByKey();

  private final SupportedApis supported;
  private final RequestLimits limits;

  /** A decoder without limits, for frames that are known to be small. */
  public RequestDecoder(SupportedApis supported) {
    this(supported, null);
  }

  /**
   * @param limits null if there are none
   */
  public RequestDecoder(SupportedApis supported, RequestLimits limits) {
    this.supported = supported;
    this.limits = limits;
  }

  /**
   * Decodes one frame. On success the request holds {@code buffer}, unless nothing in it refers to
   * the frame's bytes; then the claim is given up at once. On failure it stays the caller's.
   */
  public Request decode(ByteBuffer frame, Peer peer, EventLoop loop, FrameBuffer buffer)
      throws BadRequestException {
    ApiKeys api = supportedApi(frame);
    Request.Contents contents;
    try {
      contents = contents(api, frame);
    } catch (CountingReader.Exceeded e) {
      String what =
          "a %s request from %s that %s, and closed its connection"
              .formatted(api.name, peer, e.getMessage());
      throw new BadRequestException(e.limit().reject(what), true);
    }
    if (api.requiresDelayedAllocation) {
      return new Request(contents, peer, loop, buffer);
    }
    buffer.release();
    return new Request(contents, peer, loop, null);
  }

  private Request.Contents contents(ApiKeys api, ByteBuffer frame) throws BadRequestException {
    int sizeBytes = frame.remaining();
    CountingReader reader = new CountingReader(frame, limits);
    countTaggedFields(api, frame, reader);
    RequestHeader header = header(frame);
    AbstractRequest body = body(header, reader);
    return new Request.Contents(header, body, sizeBytes, reader.heapBytes());
  }

  /**
   * Kafka's header parser takes no reader, so a header with tagged fields is read twice: first to
   * count them. A malformed header is left to that parser.
   */
  private static void countTaggedFields(ApiKeys api, ByteBuffer frame, CountingReader reader) {
    int start = frame.position();
    int clientIdAt = start + SMALLEST_HEADER_BYTES;
    if (frame.limit() < clientIdAt + Short.BYTES) {
      return;
    }
    int countAt = clientIdAt + Short.BYTES + Math.max(0, frame.getShort(clientIdAt));
    if (countAt >= frame.limit() || frame.get(countAt) == 0) {
      return;
    }
    try {
      short version = api.requestHeaderVersion(frame.getShort(start + Short.BYTES));
      if (version >= FIRST_HEADER_WITH_TAGS) {
        new RequestHeaderData().read(reader, version);
      }
    } catch (CountingReader.Exceeded e) {
      throw e;
    } catch (RuntimeException malformed) {
      // Parsing the header reports it.
    }
    frame.position(start);
  }

  private static ApiKeys[] apisByKey() {
    int maxKey = 0;
    for (ApiKeys api : ApiKeys.values()) {
      maxKey = Math.max(maxKey, api.id);
    }
    ApiKeys[] table = new ApiKeys[maxKey + 1];
    for (ApiKeys api : ApiKeys.values()) {
      table[api.id] = api;
    }
    return table;
  }

  private ApiKeys supportedApi(ByteBuffer frame) throws BadRequestException {
    if (frame.remaining() < SMALLEST_HEADER_BYTES) {
      throw new BadRequestException(
          "the request has " + frame.remaining() + " bytes, which is too short for a header");
    }
    short key = frame.getShort(frame.position());
    short version = frame.getShort(frame.position() + Short.BYTES);
    ApiKeys api = key >= 0 && key < APIS_BY_KEY.length ? APIS_BY_KEY[key] : null;
    if (api == null) {
      throw new BadRequestException("unknown API key " + key + " (version " + version + ")");
    }
    if (api != ApiKeys.API_VERSIONS && !supported.supports(api, version)) {
      throw new BadRequestException(supported.describeUnsupported(api, version));
    }
    return api;
  }

  private static RequestHeader header(ByteBuffer frame) throws BadRequestException {
    try {
      RequestHeader header = RequestHeader.parse(frame);
      CountingReader.checkWritable(header.clientId());
      return header;
    } catch (InvalidRequestException e) {
      throw new BadRequestException("the request header is malformed: " + innermost(e));
    }
  }

  private AbstractRequest body(RequestHeader header, CountingReader reader)
      throws BadRequestException {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    if (!supported.supports(api, version)) {
      return new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version);
    }
    try {
      int start = reader.buffer().position();
      reader.beforeLongArray(() ->
          new RequestKeys(reader.buffer().duplicate().position(start), version, limits).check(api));
      AbstractRequest body = AbstractRequest.parseRequest(api, version, reader).request;
      if (body.data() instanceof DescribeUserScramCredentialsRequestData users
          && users.users() == null) {
        users.setUsers(List.of()); // It means the same, and Kafka's error response fails for null.
      }
      if (reader.hasManyElements()) {
        new ResponseKeys().check(body.data(), version);
      }
      return body;
    } catch (CountingReader.Exceeded e) {
      throw e;
    } catch (RuntimeException e) {
      throw new BadRequestException(
          "the " + api.name + " v" + version + " request is malformed: " + innermost(e));
    }
  }

  private static String innermost(Throwable thrown) {
    Throwable cause = thrown;
    while (cause.getCause() != null) {
      cause = cause.getCause();
    }
    String message = cause.getMessage();
    return message == null ? "it is truncated" : OneLine.of(message);
  }
}
