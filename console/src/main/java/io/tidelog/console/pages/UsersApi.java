package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.pages.SecurityAdmin.Credential;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import io.tidelog.http.Routes;
import io.tidelog.protocol.OneLine;
import io.tidelog.security.acl.Permission;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists, adds and deletes SCRAM users. No response, error or log line quotes a password. */
final class UsersApi {
  private static final Logger LOG = LoggerFactory.getLogger(UsersApi.class);

  private static final List<String> MECHANISMS = List.of("SCRAM-SHA-256", "SCRAM-SHA-512");
  private static final int MAX_NAME_CHARS = 1024;
  private static final int MAX_PASSWORD_BYTES = 4096;
  private static final int MIN_ITERATIONS = 4096;
  private static final int MAX_ITERATIONS = 16_384;

  private final Clusters clusters;
  private final BrokerSettings settings;

  record Row(String name, List<Credential> credentials) {}

  /**
   * @param mechanisms the SCRAM mechanisms that a listener of this node accepts
   */
  record Users(List<Row> users, int total, List<String> mechanisms, boolean mayAlter) {}

  record NewUser(String name, String password, String mechanism, Integer iterations) {}

  record NewPassword(String password) {}

  UsersApi(Clusters clusters, BrokerSettings settings) {
    this.clusters = clusters;
    this.settings = settings;
  }

  void register(Routes routes) {
    Listing.paged(
            routes
                .get("/api/users", "Lists the SCRAM users.", this::list)
                .needs(Permission.DESCRIBE_CLUSTER))
        .param("q", "Keeps the names that contain this text.");
    routes
        .write("POST", "/api/users", "Adds a SCRAM user.", this::add)
        .needs(Permission.ALTER_CLUSTER)
        .example("/api/users", "{\"name\": \"carol\", \"password\": \"PASSWORD\"}");
    Lockout.guarded(
            routes
                .write("PATCH", "/api/user", "Changes a user's password.", this::changePassword)
                .needs(Permission.ALTER_CLUSTER))
        .param("name", "The user name.")
        .example("/api/user?name=carol", "{\"password\": \"PASSWORD\"}");
    Lockout.guarded(
            routes
                .write("DELETE", "/api/user", "Deletes a user's credentials.", this::delete)
                .needs(Permission.ALTER_CLUSTER))
        .param("name", "The user name.")
        .example("/api/user?name=carol");
  }

  private Users list(Call call) {
    Listing listing = Listing.of(call);
    List<Row> rows =
        new SecurityAdmin(clusters, call)
            .users().entrySet().stream()
                .filter(user -> listing.matches(user.getKey()))
                .map(user -> new Row(user.getKey(), user.getValue()))
                .toList();
    return new Users(
        listing.pageOf(rows, Comparator.comparing(Row::name)),
        rows.size(),
        MECHANISMS.stream().filter(this::isEnabled).toList(),
        call.user().may(Permission.ALTER_CLUSTER));
  }

  private boolean isEnabled(String mechanism) {
    Map<String, String> given = settings.explicit();
    String ofAll = given.getOrDefault("sasl.enabled.mechanisms", "");
    return BrokerInternals.protocolsOf(settings).entrySet().stream()
        .filter(listener -> listener.getValue().startsWith("SASL"))
        .map(listener -> new ListenerName(listener.getKey()).configPrefix())
        .anyMatch(prefix ->
            given.getOrDefault(prefix + "sasl.enabled.mechanisms", ofAll).contains(mechanism));
  }

  private Reply add(Call call) {
    NewUser user = call.body(NewUser.class);
    String name = validName(user.name());
    String password = validPassword(user.password());
    int iterations = Objects.requireNonNullElse(user.iterations(), MIN_ITERATIONS);
    if (iterations < MIN_ITERATIONS || iterations > MAX_ITERATIONS) {
      throw HttpException.badRequest(
          "Invalid value for iterations: expected %d to %d."
              .formatted(MIN_ITERATIONS, MAX_ITERATIONS));
    }
    List<Credential> credentials =
        MECHANISMS.stream()
            .filter(one -> user.mechanism() == null || one.equalsIgnoreCase(user.mechanism()))
            .map(one -> new Credential(one, iterations))
            .toList();
    if (credentials.isEmpty()) {
      throw HttpException.badRequest(
          "Invalid value for mechanism: expected " + String.join(" or ", MECHANISMS) + ".");
    }
    if (new SecurityAdmin(clusters, call).users().containsKey(name)) {
      throw HttpException.conflict("User %s already exists.".formatted(name));
    }
    setPassword(call, name, credentials, password);
    return Reply.json(201, new Row(name, credentials));
  }

  /** It replaces all credentials of the user, so that the old password works with none. */
  private Object changePassword(Call call) {
    String name = call.text("name");
    String password = validPassword(call.body(NewPassword.class).password());
    call.user().require(Permission.ALTER_CLUSTER);
    List<Credential> credentials = new SecurityAdmin(clusters, call).users().get(name);
    if (credentials == null) {
      throw unknown(name);
    }
    Lockout.check(call, () -> ofNodes(name));
    setPassword(call, name, credentials, password);
    return null;
  }

  private void setPassword(Call call, String name, List<Credential> credentials, String password) {
    for (Credential credential : credentials) {
      new SecurityAdmin(clusters, call).setPassword(name, credential, password);
      log(call, "set", credential.mechanism(), name);
    }
  }

  private Object delete(Call call) {
    String name = call.text("name");
    Lockout.check(call, () -> ofNodes(name).or(() -> ofCaller(call, name)));
    SecurityAdmin admin = new SecurityAdmin(clusters, call);
    boolean existed = false;
    for (ScramMechanism mechanism : ScramMechanism.values()) {
      if (admin.deletePassword(name, mechanism)) {
        log(call, "deleted", mechanism.mechanismName(), name);
        existed = true;
      }
    }
    if (!existed) {
      throw unknown(name);
    }
    return null;
  }

  private static Optional<String> ofCaller(Call call, String name) {
    return call.user().principal().getName().equals(name)
        ? Optional.of(
            "You are logged in as %s. Without this user's password, your session ends and you cannot log in again."
                .formatted(OneLine.of(name)))
        : Optional.empty();
  }

  private Optional<String> ofNodes(String name) {
    return Lockout.isUserOfNodes(name, settings.explicit())
        ? Optional.of(
            "The settings name %s as the user with which nodes log in to each other. Their new connections would fail."
                .formatted(OneLine.of(name)))
        : Optional.empty();
  }

  private static void log(Call call, String verb, String mechanism, String name) {
    LOG.info(
        "{} {} the {} password of user {}",
        OneLine.of(call.user().principal().toString()),
        verb,
        mechanism,
        OneLine.of(name));
  }

  private static HttpException unknown(String name) {
    return HttpException.notFound("User %s does not exist.".formatted(OneLine.of(name)));
  }

  /** Kafka's SCRAM messages cannot carry other names, so such a user could never log in. */
  private static String validName(String name) {
    if (required("name", name).isBlank()
        || name.length() > MAX_NAME_CHARS
        || !name.matches("[ -~]+")) {
      throw HttpException.badRequest(
          "Invalid value for name: expected 1 to %d printable ASCII characters."
              .formatted(MAX_NAME_CHARS));
    }
    if (name.startsWith("User:")) {
      throw HttpException.badRequest("Invalid value for name: expected the name without User:.");
    }
    return name;
  }

  private static String validPassword(String password) {
    if (required("password", password).isEmpty()
        || password.getBytes(StandardCharsets.UTF_8).length > MAX_PASSWORD_BYTES
        || password.chars().anyMatch(Character::isISOControl)) {
      throw HttpException.badRequest(
          "Invalid value for password: expected one line of 1 to %d bytes."
              .formatted(MAX_PASSWORD_BYTES));
    }
    return password;
  }
}
