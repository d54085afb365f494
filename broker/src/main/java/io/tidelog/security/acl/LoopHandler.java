package io.tidelog.security.acl;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import java.util.function.BiConsumer;

/** A handler that works only on its event loop, so a plugin must decide before it runs. */
public interface LoopHandler extends RequestHandler {
  /**
   * Names the permissions and resources that handling this request will ask for. It runs on any
   * thread, and changes nothing.
   */
  void listQuestions(Request request, BiConsumer<Permission, String> question);
}
