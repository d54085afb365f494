package io.tidelog.protocol;

import java.nio.ByteBuffer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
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
 *
 * Internal: not part of the released API.
 */
public final class RequestDecoder {
  private static final int SMALLEST_HEADER_BYTES = 8;

  private final SupportedApis supported;

  public RequestDecoder(SupportedApis supported) {
    this.supported = supported;
  }

  /**
   * Decodes one frame. On success the request holds {@code buffer}, unless nothing in it refers to
   * the frame's bytes; then the claim is given up at once. On failure it stays the caller's.
   */
  public Request decode(ByteBuffer frame, Peer peer, EventLoop loop, FrameBuffer buffer)
      throws BadRequestException {
    ApiKeys api = supportedApi(frame);
    int sizeBytes = frame.remaining();
    RequestHeader header = header(frame);
    Request.Contents contents = new Request.Contents(header, body(header, frame), sizeBytes);
    if (api.requiresDelayedAllocation) {
      return new Request(contents, peer, loop, buffer);
    }
    buffer.release();
    return new Request(contents, peer, loop, null);
  }

  private ApiKeys supportedApi(ByteBuffer frame) throws BadRequestException {
    if (frame.remaining() < SMALLEST_HEADER_BYTES) {
      throw new BadRequestException(
          "the request has " + frame.remaining() + " bytes, which is too short for a header");
    }
    short key = frame.getShort(frame.position());
    short version = frame.getShort(frame.position() + Short.BYTES);
    if (!ApiKeys.hasId(key)) {
      throw new BadRequestException("unknown API key " + key + " (version " + version + ")");
    }
    ApiKeys api = ApiKeys.forId(key);
    if (api != ApiKeys.API_VERSIONS && !supported.supports(api, version)) {
      throw new BadRequestException(supported.describeUnsupported(api, version));
    }
    return api;
  }

  private static RequestHeader header(ByteBuffer frame) throws BadRequestException {
    try {
      return RequestHeader.parse(frame);
    } catch (InvalidRequestException e) {
      throw new BadRequestException("the request header is malformed: " + innermost(e));
    }
  }

  private AbstractRequest body(RequestHeader header, ByteBuffer frame) throws BadRequestException {
    ApiKeys api = header.apiKey();
    short version = header.apiVersion();
    if (!supported.supports(api, version)) {
      return new ApiVersionsRequest(new ApiVersionsRequestData(), (short) 0, version);
    }
    try {
      return AbstractRequest.parseRequest(api, version, new ByteBufferAccessor(frame)).request;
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
