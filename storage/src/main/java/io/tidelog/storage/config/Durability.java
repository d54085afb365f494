package io.tidelog.storage.config;

/** What an acknowledgement means. */
public enum Durability {
  /** The batch is in the page cache. It survives a process crash, but not a machine crash. */
  PAGE_CACHE,
  /** The batch is on disk: acknowledgements and the high watermark wait for a group fsync. */
  FSYNC
}
