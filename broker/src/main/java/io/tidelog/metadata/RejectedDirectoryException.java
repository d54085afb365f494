package io.tidelog.metadata;

import java.io.IOException;

/**
 * The broker cannot serve a data directory and has changed nothing in it. The message names the
 * cause and the remedy.
 */
public final class RejectedDirectoryException extends IOException {
  private static final long serialVersionUID = 1L;

  /** Why the directory was rejected. */
  public enum Reason {
    /** A broker in ZooKeeper mode wrote the directory. */
    ZOOKEEPER_DIRECTORY,
    /** The directory holds partitions but no meta.properties. */
    MISSING_META_PROPERTIES,
    /** The directories and the settings disagree on node.id or cluster.id. */
    IDENTITY_MISMATCH,
    /** Two directories hold the same partition. */
    DUPLICATE_PARTITION,
    /** The directories hold partitions but no metadata log. */
    MISSING_METADATA_LOG,
    /** The metadata refers to a directory that log.dirs does not list. */
    MISSING_LOG_DIR,
    /** The metadata lists other brokers, controllers or voters. */
    MULTI_NODE_CLUSTER,
    /** The metadata has a record type, record version or feature level that is not supported. */
    UNSUPPORTED_METADATA,
    /** A partition starts in message format v0 or v1. */
    UNSUPPORTED_MESSAGE_FORMAT,
    /** The settings do not match the tiered storage that the directory uses. */
    UNSUPPORTED_TOPIC_CONFIG,
    /** The metadata log cannot be opened or read to its end. */
    UNREADABLE_METADATA_LOG,
    /** The directory belongs to a single node, but the settings name other controllers. */
    SINGLE_NODE_DIRECTORY
  }

  private final Reason reason;

  public RejectedDirectoryException(Reason reason, String message) {
    this(reason, message, null);
  }

  public RejectedDirectoryException(Reason reason, String message, Throwable cause) {
    super(message, cause);
    this.reason = reason;
  }

  public Reason reason() {
    return reason;
  }
}
