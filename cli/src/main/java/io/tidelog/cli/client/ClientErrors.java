package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.config.TopicConfigs;
import io.tidelog.storage.text.Suggestion;
import java.nio.file.NoSuchFileException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.login.LoginException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.IllegalSaslStateException;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/** Translates the exceptions of Kafka's clients into one sentence without secrets. */
final class ClientErrors {
  private static final int MAX_CAUSES = 16;
  private static final Pattern JAAS_SYNTAX = Pattern.compile("JAAS config|(?i)login module");
  private static final Pattern WRAPPER =
      Pattern.compile("Failed to (construct kafka|create new) .*|[a-z]+\\.[\\w.]+Exception\\b.*");

  private static final Pattern UNKNOWN_CONFIG =
      Pattern.compile("Unknown topic config name: ([^,\\s]+)");

  /** How the admin client prints its own request in a timeout, which tells a user nothing. */
  private static final Pattern ADMIN_CALL = Pattern.compile("\\bCall[(:]|callName=");

  /** How the commands name a failed change, as opposed to a failed read. */
  private static final Pattern CHANGE =
      Pattern.compile(
          "could not be (aborted|added|cancelled|changed|created|deleted|elected|made|reassigned"
              + "|removed|set|unregistered)\\b");

  private final String bootstrap;
  private final ListenerProbe probe;
  private final Secrets secrets;

  ClientErrors(String bootstrap, ListenerProbe probe, Secrets secrets) {
    this.bootstrap = bootstrap;
    this.probe = probe;
    this.secrets = secrets;
  }

  CommandException failure(String what, Throwable thrown) {
    for (Throwable cause : causes(thrown)) {
      if (cause instanceof SslAuthenticationException) {
        return CommandException.unreachable(handshakeFailure(cause));
      } else if (cause instanceof IllegalSaslStateException) {
        return CommandException.unreachable(
            "the listener at %s does not use SASL; check security.protocol".formatted(bootstrap));
      } else if (cause instanceof AuthenticationException) {
        return CommandException.unreachable(
            "the login at %s failed (%s); check sasl.mechanism and sasl.jaas.config"
                .formatted(bootstrap, message(cause)));
      } else if (cause instanceof AuthorizationException) {
        return CommandException.failed(
            "%s: not authorized (%s)%s".formatted(what, message(cause), permission(what, cause)));
      }
    }
    // The admin client wraps the timeout of its search for the brokers.
    if (thrown.getClass() == KafkaException.class
        && thrown.getCause() instanceof TimeoutException timeout) {
      return CommandException.unreachable(noResponse(what, timeout));
    }
    if (thrown instanceof TimeoutException
        || thrown instanceof DisconnectException
        || thrown instanceof NetworkException) {
      return CommandException.unreachable(noResponse(what, thrown));
    }
    if (thrown instanceof UnknownTopicOrPartitionException) {
      return CommandException.failed(what + ": the topic or partition does not exist");
    }
    // The consumer has no exception of its own for CORRUPT_MESSAGE.
    String advice =
        message(thrown).startsWith("Encountered corrupt message")
            ? "; `tidelog health` names the damage and says what to do, and `tidelog cluster give-up` accepts the loss"
            : "";
    return CommandException.failed(what + ": " + message(thrown) + advice + meant(thrown));
  }

  /** The ACL that a consumer or a producer lacks. */
  private static String permission(String what, Throwable denied) {
    String operation =
        what.contains("could not be read")
            ? "READ"
            : what.contains("could not be sent") ? "WRITE" : null;
    String resource = null;
    if (denied instanceof GroupAuthorizationException group && group.groupId() != null) {
      resource = "group " + group.groupId();
    } else if (denied instanceof TopicAuthorizationException topic
        && !topic.unauthorizedTopics().isEmpty()) {
      resource = "topic " + String.join(", ", new TreeSet<>(topic.unauthorizedTopics()));
    }
    return operation == null || resource == null
        ? ""
        : "; the user needs %s on the %s, which `tidelog acls add` grants"
            .formatted(operation, resource);
  }

  private String meant(Throwable thrown) {
    Matcher unknown = UNKNOWN_CONFIG.matcher(message(thrown));
    return unknown.find() ? Suggestion.hint(unknown.group(1), TopicConfigs.keys().keySet()) : "";
  }

  private String noResponse(String what, Throwable thrown) {
    Optional<String> mismatch = probe.explainTimeout();
    if (mismatch.isPresent()) {
      return what + ": " + mismatch.get();
    }
    Matcher change = CHANGE.matcher(what);
    boolean isChange = change.find();
    return "%s: %s%s%s; %s`tidelog health` shows whether a broker or the quorum is down"
        .formatted(
            isChange ? change.replaceFirst("may not have been $1") : what,
            thrown instanceof TimeoutException ? "the request timed out" : "there was no response",
            ADMIN_CALL.matcher(message(thrown)).find() ? "" : " (" + message(thrown) + ")",
            isChange ? ", but the change may still take effect" : "",
            probe.mayNeedLogin()
                ? "if the listener expects a login, set security.protocol=SASL_SSL; otherwise "
                : "");
  }

  private String handshakeFailure(Throwable thrown) {
    List<Throwable> causes = causes(thrown);
    String reason = message(causes.get(causes.size() - 1));
    String advice = "check the ssl.truststore and ssl.keystore configs";
    if (reason.contains("certification path") || reason.contains("trust anchors")) {
      reason = "the broker's certificate is not trusted";
      advice = "set ssl.truststore.location";
    } else if (reason.contains("subject alternative") || reason.contains("No name matching")) {
      advice = "connect to a name that is in the broker's certificate";
    }
    return "the TLS handshake with %s failed (%s); %s".formatted(bootstrap, reason, advice);
  }

  /** Explains why a client could not be constructed. */
  CommandException invalidConfig(Throwable thrown) {
    List<String> reasons = new ArrayList<>();
    boolean isLogin = false;
    for (Throwable cause : causes(thrown)) {
      String message = message(cause);
      if (cause instanceof IllegalArgumentException && JAAS_SYNTAX.matcher(message).find()) {
        // The parser's own message quotes a word of the line, which may be part of the password.
        return CommandException.usage(
            "sasl.jaas.config is missing or invalid, expected: LOGIN_MODULE_CLASS required"
                + " username=\"NAME\" password=\"PASSWORD\";");
      }
      isLogin |= cause instanceof LoginException;
      if (cause instanceof NoSuchFileException) {
        reasons.add("the file does not exist");
      } else if (!WRAPPER.matcher(message).matches() && !reasons.contains(message)) {
        reasons.add(message);
      }
    }
    String reason = reasons.isEmpty() ? message(thrown) : String.join(": ", reasons);
    return isLogin
        ? CommandException.unreachable("the login failed: " + reason)
        : CommandException.usage("invalid client config: " + reason);
  }

  private String message(Throwable thrown) {
    String message = thrown.getMessage();
    return message == null || message.isBlank()
        ? thrown.getClass().getSimpleName()
        : secrets.hideIn(message).strip().replace('\n', ' ');
  }

  private static List<Throwable> causes(Throwable thrown) {
    List<Throwable> causes = new ArrayList<>();
    for (Throwable at = thrown; at != null && causes.size() < MAX_CAUSES; at = at.getCause()) {
      causes.add(at);
    }
    return causes;
  }
}
