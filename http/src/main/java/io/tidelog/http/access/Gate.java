package io.tidelog.http.access;

import io.tidelog.http.Client;
import io.tidelog.http.HttpException;
import io.tidelog.http.User;
import io.tidelog.net.ListenerSecurity;
import io.tidelog.protocol.Peer;
import io.tidelog.quota.Quotas;
import io.tidelog.security.acl.AccessControl;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Finds the user of a request, from its session cookie or its Authorization header. Thread-safe.
 */
public final class Gate {
  private final String listenerName;
  private final ListenerSecurity listener;
  private final AccessControl access;
  private final Quotas quotas;
  private final Logins sessions;

  /**
   * @param listenerName the broker's listener whose clients the console's users count as
   * @param listener its security; null if it has none
   * @param quotas null if none apply
   * @param sessions null if there is no login
   */
  public Gate(
      String listenerName,
      ListenerSecurity listener,
      AccessControl access,
      Quotas quotas,
      Logins sessions) {
    this.listenerName = listenerName;
    this.listener = listener;
    this.access = access;
    this.quotas = quotas;
    this.sessions = sessions;
  }

  /** Lets everybody do everything. */
  public static Gate open() {
    return new Gate("CONSOLE", null, AccessControl.OPEN, null, null);
  }

  /** Lets whoever has a random token do everything. */
  public static Gate forToken(String token) {
    return new Gate("CONSOLE", null, AccessControl.OPEN, null, new OwnerToken(token));
  }

  public boolean needsLogin() {
    return sessions != null;
  }

  /** How a user can log in: {@code password}, {@code token}, both or neither. */
  public List<String> methods() {
    return needsLogin() ? sessions.methods() : List.of();
  }

  /** The client as {@code User:ANONYMOUS}, for a route that needs no login. */
  public User anonymous(Client client) {
    return new User(peerOf(client), access, quotas);
  }

  /**
   * The user; empty if a login is needed and the request has none.
   *
   * @throws HttpException if it has a wrong credential
   */
  public Optional<User> find(Client client) {
    Peer peer = peerOf(client);
    return principalOf(client, peer)
        .map(principal -> {
          peer.setPrincipal(principal);
          return new User(peer, access, quotas);
        });
  }

  private Optional<KafkaPrincipal> principalOf(Client client, Peer peer) {
    if (!needsLogin()) {
      // A plain listener has security only if it has a principal builder.
      boolean isBuilt =
          listener != null
              && (listener.protocol() == SecurityProtocol.PLAINTEXT || client.tls() != null);
      return Optional.of(
          isBuilt ? listener.principal(peer, client.tls()) : KafkaPrincipal.ANONYMOUS);
    }
    String authorization = client.headers().apply("Authorization");
    if (authorization != null) {
      return Optional.of(sessions.authenticate(Credential.ofHeader(authorization), peer, client));
    }
    return sessionId(client).flatMap(id -> sessions.find(id, peer, client));
  }

  /**
   * Starts a session.
   *
   * @return the value of the Set-Cookie header
   */
  public String logIn(Credential credential, Client client) {
    if (!needsLogin()) {
      throw HttpException.conflict("This console has no login.");
    }
    String id = sessions.open(credential, peerOf(client), client);
    sessionId(client).ifPresent(sessions::close);
    return cookie(client, id);
  }

  /**
   * Ends the client's session, if it has one.
   *
   * @return the value of the Set-Cookie header
   */
  public String logOut(Client client) {
    if (needsLogin()) {
      sessionId(client).ifPresent(sessions::close);
    }
    return cookie(client, "") + "; Max-Age=0";
  }

  private Peer peerOf(Client client) {
    Peer peer =
        new Peer("console-" + client.remote(), client.local(), client.remote(), listenerName);
    if (listener != null) {
      peer.setSecurityProtocol(listener.protocol());
    }
    return peer;
  }

  private static String cookie(Client client, String value) {
    return "%s=%s; Path=/; HttpOnly; SameSite=Strict%s"
        .formatted(cookieName(client), value, client.tls() == null ? "" : "; Secure");
  }

  /** Browsers share cookies between the ports of a host, and there may be several consoles. */
  private static String cookieName(Client client) {
    return "tidelog_session_" + client.local().getPort();
  }

  private static Optional<String> sessionId(Client client) {
    String cookies = client.headers().apply("Cookie");
    String prefix = cookieName(client) + "=";
    for (String cookie : cookies == null ? new String[0] : cookies.split(";", -1)) {
      if (cookie.strip().startsWith(prefix)) {
        return Optional.of(cookie.strip().substring(prefix.length()));
      }
    }
    return Optional.empty();
  }
}
