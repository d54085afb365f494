package io.tidelog.protocol;

import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.network.ClientInformation;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * The client of a connection, and the listener that accepted it. The principal is set before the
 * first request other than ApiVersions is dispatched.
 */
public final class Peer {
  private static final AtomicLong CREATED = new AtomicLong();

  private final long serialNumber = CREATED.incrementAndGet();
  private final String connectionId;
  private final InetSocketAddress local;
  private final InetSocketAddress remote;
  private final String listenerName;
  private volatile SecurityProtocol securityProtocol = SecurityProtocol.PLAINTEXT;
  private volatile KafkaPrincipal principal = KafkaPrincipal.ANONYMOUS;
  private volatile boolean knowsApiVersions;
  private volatile boolean pipelinesCommits;
  private volatile String clientName;
  private volatile ClientInformation software = ClientInformation.EMPTY;

  /** Guarded by this. Null while there are none. */
  private List<Runnable> closeActions;

  private boolean isClosed;

  /** Belongs to the connection's event loop. */
  private Object attachment;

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

  /** Higher for a connection that was accepted later, on any listener. */
  public long serialNumber() {
    return serialNumber;
  }

  /** Higher than that of every connection so far. */
  public static long nextSerialNumber() {
    return CREATED.get() + 1;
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

  /** Whether the client has ever sent an offset commit while an earlier one had no response. */
  public boolean pipelinesCommits() {
    return pipelinesCommits;
  }

  public void setPipelinesCommits() {
    pipelinesCommits = true;
  }

  /** The client's library and its version, as its ApiVersions request has named them. */
  public ClientInformation software() {
    return software;
  }

  public void setSoftware(ClientInformation software) {
    this.software = software;
  }

  /** What the listener's events keep about this connection; null if nothing. */
  public Object attachment() {
    return attachment;
  }

  public void attach(Object attachment) {
    this.attachment = attachment;
  }

  /** Runs the action when the connection closes, or now if it has. */
  public void whenClosed(Runnable action) {
    synchronized (this) {
      if (!isClosed) {
        closeActions = closeActions == null ? new ArrayList<>(1) : closeActions;
        closeActions.add(action);
        return;
      }
    }
    action.run();
  }

  /** Undoes {@link #whenClosed}. */
  public synchronized void forgetWhenClosed(Runnable action) {
    if (closeActions != null) {
      closeActions.remove(action);
    }
  }

  /** The number of actions that wait for the connection to close. */
  public synchronized int closeActions() {
    return closeActions == null ? 0 : closeActions.size();
  }

  /** The connection has closed. */
  public void closed() {
    List<Runnable> actions;
    synchronized (this) {
      isClosed = true;
      actions = closeActions == null ? List.of() : closeActions;
      closeActions = null;
    }
    for (Runnable action : actions) {
      action.run();
    }
  }

  /** The client's address and port, as log lines show it. */
  @Override
  public String toString() {
    return remote.getAddress().getHostAddress() + ":" + remote.getPort();
  }
}
