package io.tidelog.handler.common;

import io.tidelog.protocol.Peer;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;

/**
 * Chooses the address that a client should connect to: the {@code advertised.listeners} entry of
 * its listener, or else the address that it has already connected to.
 *
 * @param byListener unresolved host and port, by listener name; port 0 stands for the bound port
 */
public record AdvertisedAddress(Map<String, InetSocketAddress> byListener) {

  /** Every client gets the address that it connected to. */
  public static final AdvertisedAddress AS_CONNECTED = new AdvertisedAddress(Map.of());

  public AdvertisedAddress {
    byListener = Map.copyOf(byListener);
  }

  /** The address for this client. Responses carry its host string. */
  public InetSocketAddress of(Peer peer) {
    InetSocketAddress named = byListener.get(peer.listenerName());
    if (named != null && named.getPort() != 0) {
      return named;
    }
    return InetSocketAddress.createUnresolved(
        named != null ? named.getHostString() : textOf(peer.local().getAddress()),
        peer.local().getPort());
  }

  /** Drops the IPv6 zone, which has a meaning only on this machine. */
  private static String textOf(InetAddress address) {
    String text = address.getHostAddress();
    int zone = address instanceof Inet6Address ? text.indexOf('%') : -1;
    return zone < 0 ? text : text.substring(0, zone);
  }
}
