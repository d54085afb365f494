package io.tidelog.cluster.controller;

import io.tidelog.protocol.Request;
import java.util.OptionalLong;
import java.util.function.Consumer;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.controller.ControllerRequestContext;

/** Describes a request to QuorumController. */
final class Contexts {
  private Contexts() {}

  static ControllerRequestContext of(Request request) {
    return new ControllerRequestContext(request, OptionalLong.empty());
  }

  /**
   * @param timeoutMs how long the request may wait in the controller's queue; 0 or less for ever
   * @param partitions gets the number of partitions before each topic changes, and may reject it
   */
  static ControllerRequestContext of(
      Request request, Time time, int timeoutMs, Consumer<Integer> partitions) {
    OptionalLong deadlineNs =
        timeoutMs > 0
            ? ControllerRequestContext.requestTimeoutMsToDeadlineNs(time, timeoutMs)
            : OptionalLong.empty();
    return new ControllerRequestContext(request, deadlineNs, partitions);
  }
}
