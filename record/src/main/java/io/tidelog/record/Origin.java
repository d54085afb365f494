package io.tidelog.record;

/** Who made a batch that is to be appended. */
public enum Origin {
  /** A producer. It may not write control batches and must number its records. */
  CLIENT,
  /** The broker itself, such as a coordinator. */
  BROKER
}
