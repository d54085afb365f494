package io.tidelog.console.http;

/** Ends a request with an error status. The client gets the message, which is a sentence. */
public final class HttpException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final int status;

  public HttpException(int status, String sentence) {
    super(sentence, null, false, false);
    this.status = status;
  }

  public static HttpException badRequest(String sentence) {
    return new HttpException(400, sentence);
  }

  public static HttpException forbidden(String sentence) {
    return new HttpException(403, sentence);
  }

  public static HttpException notFound(String sentence) {
    return new HttpException(404, sentence);
  }

  public static HttpException conflict(String sentence) {
    return new HttpException(409, sentence);
  }

  public static HttpException unavailable(String sentence) {
    return new HttpException(503, sentence);
  }

  public int status() {
    return status;
  }
}
