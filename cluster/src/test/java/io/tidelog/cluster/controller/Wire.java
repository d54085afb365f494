package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.Closeable;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import javax.net.SocketFactory;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.apache.kafka.common.utils.Utils;

/** A blocking connection to a listener, for requests that no client library sends. */
final class Wire implements Closeable {
  private final Socket socket;

  Wire(String address) throws IOException {
    this(address, SocketFactory.getDefault());
  }

  Wire(String address, SocketFactory sockets) throws IOException {
    socket = sockets.createSocket(Utils.getHost(address), Utils.getPort(address));
    socket.setTcpNoDelay(true);
  }

  void logIn(String user, String password) throws IOException {
    send(new SaslHandshakeRequestData().setMechanism("PLAIN"));
    byte[] token = ("\0" + user + "\0" + password).getBytes(StandardCharsets.UTF_8);
    assertThat(send(new SaslAuthenticateRequestData().setAuthBytes(token)).errorCounts())
        .containsOnlyKeys(Errors.NONE);
  }

  static RequestHeader header(ApiMessage body) {
    ApiKeys api = ApiKeys.forId(body.apiKey());
    return new RequestHeader(api, api.latestVersion(false), "test", 7);
  }

  /** The header and the body, at the latest version. */
  static ByteBuffer serialize(ApiMessage body) {
    return serialize(header(body), body);
  }

  private static ByteBuffer serialize(RequestHeader header, ApiMessage body) {
    return RequestUtils.serialize(header.data(), header.headerVersion(), body, header.apiVersion());
  }

  AbstractResponse send(ApiMessage body) throws IOException {
    return send(body, header(body).apiVersion());
  }

  AbstractResponse send(ApiMessage body, short version) throws IOException {
    RequestHeader header = new RequestHeader(ApiKeys.forId(body.apiKey()), version, "test", 7);
    ByteBuffer request = serialize(header, body);
    int size = request.remaining();
    socket
        .getOutputStream()
        .write(ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(request).array());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    return AbstractResponse.parseResponse(ByteBuffer.wrap(in.readNBytes(in.readInt())), header);
  }

  /** An error of the response, or NONE. */
  Errors errorOf(ApiMessage body, int version) throws IOException {
    return send(body, (short) version).errorCounts().keySet().stream()
        .filter(error -> error != Errors.NONE)
        .findFirst()
        .orElse(Errors.NONE);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
