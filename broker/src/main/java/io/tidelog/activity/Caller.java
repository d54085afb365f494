package io.tidelog.activity;

import io.tidelog.protocol.Request;
import org.jspecify.annotations.Nullable;

/**
 * What links the requests of one client on different nodes, because a fetch names no group. Two
 * programs on one host that have the same client id and user are one caller.
 *
 * @param user null from a node of 0.8, and where it is not shown
 */
public record Caller(String clientId, String host, @Nullable String user) {
  private static final int MAX_CHARS = 200;

  public Caller {
    clientId = cut(clientId);
  }

  public Caller(String clientId, String host) {
    this(clientId, host, null);
  }

  public static Caller of(Request request) {
    String user = request.principal().getPrincipalType() + ":" + request.principal().getName();
    return new Caller(request.clientId(), request.clientAddress().getHostAddress(), cut(user));
  }

  public Caller withUser(@Nullable String other) {
    return new Caller(clientId, host, other);
  }

  /** The characters that it keeps on the heap, without its address. */
  int chars() {
    return clientId.length() + (user == null ? 0 : user.length());
  }

  /** A member's host is its address after a slash. */
  public static Caller ofMember(String clientId, String host) {
    return new Caller(clientId, host.substring(host.lastIndexOf('/') + 1));
  }

  /** Limits a text that a client has chosen. */
  static String cut(String text) {
    if (text.length() <= MAX_CHARS) {
      return text;
    }
    boolean splitsPair = Character.isHighSurrogate(text.charAt(MAX_CHARS - 1));
    return text.substring(0, splitsPair ? MAX_CHARS - 1 : MAX_CHARS);
  }

  /** For a sentence. */
  @Override
  public String toString() {
    return "client \"" + clientId + "\" at " + host;
  }
}
