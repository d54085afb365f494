package io.tidelog.protocol;

/** Receives every request that a listener decodes. The network layer knows no other handler. */
public interface Dispatcher {
  /** The APIs and versions that {@link #dispatch} accepts. */
  SupportedApis supportedApis();

  /** Routes a request to the handler of its API. The rules of {@link RequestHandler} apply. */
  void dispatch(Request request, Responder responder);
}
