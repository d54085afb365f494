package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;

/** Every API gives Kafka's outcomes with a plugin too, and none calls it on an event loop. */
@Tag("long")
class PluginAsKafkaIT extends AuthorizationAsKafkaIT {
  private static final Set<ApiKeys> ON_A_LOOP = ConcurrentHashMap.newKeySet();

  /** Any subclass counts as a plugin. */
  public static final class Plugin extends StandardAuthorizer {
    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext context, List<Action> actions) {
      if (StackWalker.getInstance()
          .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(".net.Loop")))) {
        ON_A_LOOP.add(ApiKeys.forId(context.requestType()));
      }
      return super.authorize(context, actions);
    }
  }

  @Override
  Class<? extends StandardAuthorizer> authorizer() {
    return Plugin.class;
  }

  @AfterEach
  void no_event_loop_has_called_the_plugin() {
    assertThat(ON_A_LOOP).isEmpty();
  }
}
