package io.tidelog.console.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** Sends what the JDK's client does not: any Host header, or half a request. */
public final class RawHttp {
  private RawHttp() {}

  /** Connects to a loopback port and sends the text. */
  public static Socket open(int port, String text) throws IOException {
    Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
    socket.setSoTimeout(60_000);
    socket.getOutputStream().write(text.getBytes(StandardCharsets.UTF_8));
    return socket;
  }

  /** Sends a request without a body, and returns the whole response. */
  public static String request(int port, String methodAndPath, String... headers)
      throws IOException {
    StringBuilder head = new StringBuilder(methodAndPath + " HTTP/1.1\r\nConnection: close\r\n");
    for (String header : headers) {
      head.append(header).append("\r\n");
    }
    try (Socket socket = open(port, head + "\r\n")) {
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
