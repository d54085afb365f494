package io.tidelog.console;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.http.Call;
import io.tidelog.http.Reply;
import io.tidelog.http.Route.Kind;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;
import io.tidelog.http.User;
import io.tidelog.http.access.Credential;
import io.tidelog.http.access.Gate;
import io.tidelog.security.acl.Permission;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Login, logout, and what the page needs to know before it shows anything. */
final class SessionRoutes {
  private static final String PATH = "/api/session";
  private static final int MAX_LOGIN_BYTES = 32 << 10;

  private record Login(String user, String password, String token) {}

  /** All that a client learns before its login. */
  private record LoggedOut(boolean needsLogin, List<String> methods) {}

  /**
   * @param user null if the console has no login
   */
  private record Session(
      boolean needsLogin,
      List<String> methods,
      String user,
      String mode,
      boolean writable,
      String clusterId,
      Integer nodeId,
      boolean inCluster,
      List<Path> directories) {}

  private final Gate gate;
  private final Source source;
  private final boolean isWritable;

  SessionRoutes(Gate gate, Source source, boolean isWritable) {
    this.gate = gate;
    this.source = source;
    this.isWritable = isWritable;
  }

  void register(Routes routes) {
    routes.add(
        Kind.SESSION,
        "GET",
        PATH,
        "Returns the current user and the console's mode, or the ways to log in.",
        this::describe);
    routes
        .add(
            Kind.SESSION,
            "POST",
            PATH,
            "Logs in with the fields user and password, or token, and sets a session cookie.",
            this::logIn)
        .maxBodyBytes(MAX_LOGIN_BYTES);
    routes
        .add(
            Kind.SESSION,
            "DELETE",
            PATH,
            "Logs out.",
            call -> Reply.empty(204).withHeader("Set-Cookie", gate.logOut(call.client())))
        .maxBodyBytes(MAX_LOGIN_BYTES);
  }

  private Object describe(Call call) {
    Optional<User> found = gate.find(call.client());
    if (found.isEmpty()) {
      return new LoggedOut(true, gate.methods());
    }
    User user = found.get();
    Optional<BrokerInternals> broker = source.live();
    return new Session(
        false,
        gate.methods(),
        gate.needsLogin() ? user.principal().getName() : null,
        broker.isPresent() ? "broker" : "directory",
        isWritable,
        broker.map(live -> live.node().cache().node().clusterId()).orElse(null),
        broker.map(live -> live.node().cache().node().nodeId()).orElse(null),
        broker.filter(live -> live.node().cluster().isPresent()).isPresent(),
        user.may(Permission.DESCRIBE_CLUSTER) ? source.directories() : List.of());
  }

  private Reply logIn(Call call) {
    Login login = call.body(Login.class);
    Credential credential =
        new Credential(login.user, login.user == null ? login.token : login.password);
    return Reply.empty(204).withHeader("Set-Cookie", gate.logIn(credential, call.client()));
  }
}
