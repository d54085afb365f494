package io.tidelog.handler.group;

import io.tidelog.coordinator.share.ShareCoordination;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.requests.DeleteShareGroupStateRequest;
import org.apache.kafka.common.requests.InitializeShareGroupStateRequest;
import org.apache.kafka.common.requests.ReadShareGroupStateRequest;
import org.apache.kafka.common.requests.ReadShareGroupStateSummaryRequest;
import org.apache.kafka.common.requests.WriteShareGroupStateRequest;

/** The five APIs through which other brokers reach this broker's share coordinator. */
final class ShareStateHandler implements RequestHandler {
  private final ShareCoordination shares;

  ShareStateHandler(ShareCoordination shares) {
    this.shares = shares;
  }

  @Override
  public void handle(Request request, Responder responder) {
    if (isComplete(request)) {
      responder.completeWhenDone(shares.serve(request.body().data()));
    } else {
      // Kafka's coordinator gives the same response, but logs the whole request as an error.
      responder.complete(ApiMessageType.fromApiKey(request.apiKey().id).newResponse());
    }
  }

  private static boolean isComplete(Request request) {
    return switch (request.apiKey()) {
      case INITIALIZE_SHARE_GROUP_STATE -> {
        var data = request.body(InitializeShareGroupStateRequest.class).data();
        yield isComplete(data.groupId(), data.topics(), topic -> topic.partitions());
      }
      case READ_SHARE_GROUP_STATE -> {
        var data = request.body(ReadShareGroupStateRequest.class).data();
        yield isComplete(data.groupId(), data.topics(), topic -> topic.partitions());
      }
      case WRITE_SHARE_GROUP_STATE -> {
        var data = request.body(WriteShareGroupStateRequest.class).data();
        yield isComplete(data.groupId(), data.topics(), topic -> topic.partitions());
      }
      case DELETE_SHARE_GROUP_STATE -> {
        var data = request.body(DeleteShareGroupStateRequest.class).data();
        yield isComplete(data.groupId(), data.topics(), topic -> topic.partitions());
      }
      default -> {
        var data = request.body(ReadShareGroupStateSummaryRequest.class).data();
        yield isComplete(data.groupId(), data.topics(), topic -> topic.partitions());
      }
    };
  }

  private static <T> boolean isComplete(
      String group, List<T> topics, Function<T, List<?>> partitions) {
    return !group.isEmpty()
        && !topics.isEmpty()
        && topics.stream().map(partitions).noneMatch(List::isEmpty);
  }
}
