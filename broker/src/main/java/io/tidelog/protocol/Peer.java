package io.tidelog.protocol;

import java.net.InetSocketAddress;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * The client of a connection, and the listener that accepted it. The principal is set before the
 * first request other than ApiVersions is dispatched.
 */
public final class Peer {
  private final String connectionId;
  private final InetSocketAddress local;
  private final InetSocketAddress remote;
  private final String listenerName;
  private volatile SecurityProtocol securityProtocol = SecurityProtocol.PLAINTEXT;
  private volatile KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
  private volatile boolean knowsApiVersions;
  private volatile String clientName;

  /**
   * @param connectionId unique in this process while the connection lives
   * @param local the address that the client connected to
   * @param remote the client's address
   * @param listenerName the name of the listener that accepted it
   */
  public Peer(
      String connectionId, InetSocketAddress local, InetSocketAddress remote, String listenerName) {
    this.connectionId = connectionId;
    this.local = local;
    this.remote = remote;
    this.listenerName = listenerName;
  }

  public String connectionId() {
    return connectionId;
  }

  /** The address that the client connected to: what to advertise when nothing else is set. */
  public InetSocketAddress local() {
    return local;
  }

  public InetSocketAddress remote() {
    return remote;
  }

  public String listenerName() {
    return listenerName;
  }

  public SecurityProtocol securityProtocol() {
    return securityProtocol;
  }

  public void setSecurityProtocol(SecurityProtocol securityProtocol) {
    this.securityProtocol = securityProtocol;
  }

  /** The authenticated client, or {@code User:ANONYMOUS}. */
  public KafkaPrincipal principal() {
    return principal;
  }

  public void setPrincipal(KafkaPrincipal principal) {
    this.principal = principal;
    this.clientName = null;
  }

  /** See {@link ClientName}. It is kept, because every produce needs it. */
  String clientName() {
    String name = clientName;
    if (name == null) {
      name = ClientName.of(principal, remote.getAddress());
      clientName = name;
    }
    return name;
  }

  /** Whether an ApiVersions request has succeeded. */
  public boolean knowsApiVersions() {
    return knowsApiVersions;
  }

  public void setKnowsApiVersions() {
    knowsApiVersions = true;
  }

  /** The client's address and port, as log lines show it. */
  @Override
  public String toString() {
    return remote.getAddress().getHostAddress() + ":" + remote.getPort();
  }
}
