package io.tidelog.it.hostile;

import java.util.List;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;

/** The canary's planted fault: a very long name ends the process. */
public final class FragileAuthorizer extends StandardAuthorizer {
  @Override
  public List<AuthorizationResult> authorize(
      AuthorizableRequestContext context, List<Action> actions) {
    if (actions.stream().anyMatch(action -> action.resourcePattern().name().length() >= 30_000)) {
      Runtime.getRuntime().halt(42);
    }
    return super.authorize(context, actions);
  }
}
