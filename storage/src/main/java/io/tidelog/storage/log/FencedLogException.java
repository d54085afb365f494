package io.tidelog.storage.log;

/**
 * The replica does not have the role or the leader epoch that an operation needs. Nothing was
 * changed.
 */
public final class FencedLogException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  public FencedLogException(String message) {
    super(message);
  }
}
