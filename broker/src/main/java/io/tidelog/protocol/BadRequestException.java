package io.tidelog.protocol;

/**
 * A frame that is not a supported request; the message says why. The sender would not understand
 * any response, so the connection is closed.
 */
public final class BadRequestException extends Exception {

  public BadRequestException(String message) {
    super(message, null, false, false);
  }
}
