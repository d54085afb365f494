package io.tidelog.handler;

import io.tidelog.controller.Outcome;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.Topics;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ApiError;

/** Sets and takes away SCRAM credentials, each user for itself. They are kept, not asked for. */
record AlterUserScramCredentialsHandler(Topics topics) implements RequestHandler {

  @Override
  public void handle(Request request, Responder answer) {
    LaterAnswer.to(answer)
        .with(
            topics
                .admin()
                .alterCredentials(request.body(AlterUserScramCredentialsRequest.class).data()),
            outcomes ->
                new AlterUserScramCredentialsResponseData()
                    .setResults(
                        outcomes.entrySet().stream()
                            .map(of -> result(of.getKey(), of.getValue()))
                            .toList()));
  }

  private static AlterUserScramCredentialsResult result(String user, Outcome<?> outcome) {
    ApiError error = outcome.isRefused() ? ApiError.fromThrowable(outcome.error()) : ApiError.NONE;
    return new AlterUserScramCredentialsResult()
        .setUser(user)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
