package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
import io.tidelog.controller.Outcome;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ApiError;

/** AlterUserScramCredentials: sets and removes credentials per user. */
record AlterUserScramCredentialsHandler(Controller controller) implements RequestHandler {

  @Override
  public void handle(Request request, Responder responder) {
    responder.completeWhenDone(
        controller.alterCredentials(request.body(AlterUserScramCredentialsRequest.class).data()),
        outcomes ->
            new AlterUserScramCredentialsResponseData()
                .setResults(
                    outcomes.entrySet().stream()
                        .map(of -> result(of.getKey(), of.getValue()))
                        .toList()));
  }

  private static AlterUserScramCredentialsResult result(String user, Outcome<?> outcome) {
    ApiError error = ApiErrors.of(outcome);
    return new AlterUserScramCredentialsResult()
        .setUser(user)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
