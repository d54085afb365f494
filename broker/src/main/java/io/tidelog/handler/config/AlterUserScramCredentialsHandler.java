package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
import io.tidelog.handler.common.ApiErrors;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterUserScramCredentialsRequest;
import org.apache.kafka.common.requests.ApiError;

/** AlterUserScramCredentials: sets and removes credentials per user. */
record AlterUserScramCredentialsHandler(CredentialWriter writer) implements RequestHandler {
  /** QuorumController resigns if one change has more records. */
  private static final int MAX_CREDENTIALS = 10_000;

  @Override
  public void handle(Request request, Responder responder) {
    var accepted = request.body(AlterUserScramCredentialsRequest.class).data().duplicate();
    if (accepted.upsertions().size() + accepted.deletions().size() > MAX_CREDENTIALS) {
      throw RequestFaults.rejected(
          request,
          new PolicyViolationException(
              "One request can change at most %d credentials.".formatted(MAX_CREDENTIALS)));
    }
    Set<String> rejected = new TreeSet<>();
    accepted.upsertions().stream()
        .filter(each -> each.saltedPassword().length == 0)
        .forEach(each -> rejected.add(each.name()));
    accepted.upsertions().removeIf(each -> rejected.contains(each.name()));
    accepted.deletions().removeIf(each -> rejected.contains(each.name()));
    ApiError empty = new ApiError(Errors.UNACCEPTABLE_CREDENTIAL, "The salted password is empty");
    responder.completeWhenDone(
        writer.write(request, accepted),
        body -> {
          rejected.forEach(user -> body.results().add(result(user, empty)));
          return body;
        });
  }

  /** The writer of a single node. */
  static CredentialWriter writerOf(Controller controller) {
    return (request, accepted) ->
        controller
            .alterCredentials(accepted)
            .thenApply(outcomes -> {
              AlterUserScramCredentialsResponseData body =
                  new AlterUserScramCredentialsResponseData();
              outcomes.forEach(
                  (user, outcome) -> body.results().add(result(user, ApiErrors.of(outcome))));
              return body;
            });
  }

  private static AlterUserScramCredentialsResult result(String user, ApiError error) {
    return new AlterUserScramCredentialsResult()
        .setUser(user)
        .setErrorCode(error.error().code())
        .setErrorMessage(error.message());
  }
}
