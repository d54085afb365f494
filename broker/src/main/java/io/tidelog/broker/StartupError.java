package io.tidelog.broker;

import java.util.Locale;

/**
 * Why a broker did not start. Each error has a stable {@link #code()} with an entry in {@code
 * docs/reference/errors.md}. Later releases may add errors.
 */
public enum StartupError {
  /** The settings file does not exist or cannot be read. */
  UNREADABLE_SETTINGS_FILE,
  /** The settings file is not a properties file in a supported encoding. */
  INVALID_SETTINGS_FILE,
  /** A setting has an invalid value. */
  INVALID_SETTING,
  /** A setting asks for TLS, SASL, an authorizer or other access control. */
  UNSUPPORTED_SECURITY,
  /** A setting asks for a second node or a second replica. */
  UNSUPPORTED_REPLICATION,
  /** A listener's address cannot be bound. */
  LISTEN_FAILED,
  /** Another broker or tool is using a data directory. */
  DIRECTORY_LOCKED,
  /** There is no space for what startup must write. */
  DISK_FULL,
  /** This user may not read or write a file or directory. */
  PERMISSION_DENIED,
  /** A directory or a dangling link is in the place of a file, or a file in that of a directory. */
  WRONG_FILE_TYPE,
  /** A file or directory that startup needs does not exist. */
  MISSING_FILE,
  /** The metadata log is corrupt or incomplete. */
  CORRUPT_METADATA_LOG,
  /** The directory belongs to a Kafka broker in ZooKeeper mode. */
  ZOOKEEPER_DIRECTORY,
  /** A data directory has partitions but no {@code meta.properties}. */
  MISSING_META_PROPERTIES,
  /** The node id or cluster id differs between the settings and the data directories. */
  IDENTITY_MISMATCH,
  /** Two data directories hold the same partition. */
  DUPLICATE_PARTITION,
  /** There are partitions but no metadata log. */
  MISSING_METADATA_LOG,
  /** The metadata names a data directory that is not in {@code log.dirs}. */
  MISSING_LOG_DIR,
  /** The directory belongs to a cluster of several nodes. */
  MULTI_NODE_CLUSTER,
  /** The metadata has a version, feature level or record that this release does not know. */
  UNSUPPORTED_METADATA,
  /** A partition has records in message format 0 or 1. */
  UNSUPPORTED_MESSAGE_FORMAT,
  /** A topic uses tiered storage. */
  UNSUPPORTED_TOPIC_CONFIG,
  /** The metadata log cannot be read. */
  UNREADABLE_METADATA_LOG,
  /** Any other failure to read or write a data directory. */
  IO_ERROR,
  /** The directory belongs to a single node, but the settings name other controllers. */
  SINGLE_NODE_DIRECTORY,
  /** Another broker of the cluster is running with this node id. */
  DUPLICATE_NODE_ID,
  /** The cluster has a feature at a level that this release does not support. */
  UNSUPPORTED_FEATURE,
  /** The node could not join its cluster for another reason, or was stopped while it waited. */
  JOIN_FAILED,
  /** The metadata has ACLs or users that the settings would not enforce. */
  UNENFORCED_SECURITY;

  /** The code that the CLI prints, such as {@code directory-locked}. */
  public String code() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
