package io.tidelog.security.auth;

/**
 * How the nodes of a cluster use a listener name between them.
 *
 * @param isOpened whether this node opens the listener. If not, it only connects to it.
 * @param ownHost the host at which other nodes connect to this node's listener; null if none do
 */
public record NodeUse(boolean isOpened, String ownHost) {
  /** A listener for clients only. */
  static final NodeUse NONE = new NodeUse(true, null);
}
