package io.tidelog.handler.admin;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;

/** ListPartitionReassignments: one node never has a reassignment in progress. */
final class ListPartitionReassignmentsHandler implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    responder.complete(new ListPartitionReassignmentsResponseData());
  }
}
