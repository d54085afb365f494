package io.tidelog.http.access;

import io.tidelog.http.Client;
import io.tidelog.http.HttpException;
import io.tidelog.net.Authenticator.Success;
import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.PeerFaults;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.security.SecureRandom;
import java.security.cert.Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The users who are logged in. A session keeps its credential in memory and presents it again after
 * each change of the stored users, and at least every minute. So it ends when the user is deleted,
 * the password changes or the token expires. Thread-safe.
 */
public final class Sessions extends Logins {
  private static final Logger LOG = LoggerFactory.getLogger(Sessions.class);

  static final long MAX_AGE_MS = TimeUnit.HOURS.toMillis(12);
  static final long RECHECK_MS = TimeUnit.MINUTES.toMillis(1);
  static final int MAX_PER_USER = 100;
  private static final int MAX_SESSIONS = 1000;
  private static final int ID_BYTES = 32;

  /**
   * @param users what {@link #storedUsers} returned before the last check
   */
  private record Session(
      Credential credential,
      KafkaPrincipal principal,
      long openedMs,
      long checkedMs,
      long validMs,
      Object users) {}

  private final SaslLogin login;
  private final InstantSource clock;
  private final Supplier<Object> storedUsers;
  private final SecureRandom random = new SecureRandom();
  private final LongAdder failedLogins = new LongAdder();

  private final LoginLimit limit;
  private final PeerFaults failures;
  private final PeerFaults successes;

  /**
   * Separate, so that a flood of wrong passwords affects neither the addresses without a recent
   * failure nor the users who are logged in.
   */
  private final Lane logins = new Lane("logins", 2, 10);

  private final Lane retries = new Lane("logins", 2, 10);
  private final Lane rechecks = new Lane("logins", 2, 10);

  /** By session id, or by the credential of a script. The least recently used comes first. */
  private final Map<Object, Session> sessions = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param storedUsers returns another object whenever the broker's stored credentials change
   */
  public Sessions(SaslLogin login, InstantSource clock, Supplier<Object> storedUsers) {
    this.login = login;
    this.clock = clock;
    this.storedUsers = storedUsers;
    this.limit = new LoginLimit(clock, login.failureDelayMs());
    LongSupplier nanoTime = () -> TimeUnit.MILLISECONDS.toNanos(clock.millis());
    this.failures = new PeerFaults(LOG::warn, nanoTime);
    this.successes = new PeerFaults(LOG::info, nanoTime);
  }

  /** Since startup. A session that ends because its credential has changed does not count. */
  public long failedLogins() {
    return failedLogins.sum();
  }

  @Override
  List<String> methods() {
    List<String> methods = new ArrayList<>();
    if (login.takesPasswords()) {
      methods.add("password");
    }
    if (login.takesTokens()) {
      methods.add("token");
    }
    return methods;
  }

  /**
   * Logs a browser in.
   *
   * @return the session id
   */
  @Override
  String open(Credential credential, Peer peer, Client client) {
    InetAddress address = client.remote().getAddress();
    limit.begin(address);
    Session session = logIn(credential, peer, client);
    limit.succeeded(address);
    byte[] bytes = new byte[ID_BYTES];
    random.nextBytes(bytes);
    String id = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    add(id, session);
    String user = OneLine.of(session.principal.toString());
    successes.log(peer, user, () -> user + " logged in to the console from " + peer);
    return id;
  }

  /** Authenticates a script, which sends its credential with each request. */
  @Override
  KafkaPrincipal authenticate(Credential credential, Peer peer, Client client) {
    // Before the cache, which would tell a right password from a wrong one at any rate.
    InetAddress address = client.remote().getAddress();
    limit.begin(address);
    // A hash, so that the time of a lookup says nothing about the stored passwords.
    Object key = ScriptKey.of(credential, client);
    KafkaPrincipal principal =
        find(key, peer, client)
            .orElseGet(() -> {
              Session session = logIn(credential, peer, client);
              add(key, session);
              return session.principal;
            });
    limit.succeeded(address);
    return principal;
  }

  /** The user of a session; empty if it is unknown or has ended. */
  @Override
  Optional<KafkaPrincipal> find(Object key, Peer peer, Client client) {
    Session session;
    synchronized (this) {
      session = sessions.get(key);
    }
    if (session == null) {
      return Optional.empty();
    }
    long nowMs = clock.millis();
    if (nowMs - session.openedMs >= MAX_AGE_MS) {
      close(key);
      return Optional.empty();
    }
    if (Math.abs(nowMs - session.checkedMs) < session.validMs
        && session.users == storedUsers.get()) {
      return Optional.of(session.principal);
    }
    rechecks.enter(session.principal);
    try {
      Optional<Session> renewed = check(session.credential, peer, client, session.openedMs);
      synchronized (this) {
        sessions.computeIfPresent(key, (same, old) -> renewed.orElse(null));
      }
      return renewed.map(Session::principal);
    } finally {
      rechecks.leave(session.principal);
    }
  }

  @Override
  synchronized void close(Object key) {
    sessions.remove(key);
  }

  private Session logIn(Credential credential, Peer peer, Client client) {
    InetAddress address = client.remote().getAddress();
    Lane lane = limit.isSuspect(address) ? retries : logins;
    lane.enter(address);
    try {
      // From the start, so that an unknown user takes as long as a wrong password.
      long endNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(login.failureDelayMs());
      Optional<Session> session = check(credential, peer, client, clock.millis());
      if (session.isPresent()) {
        return session.get();
      }
      failedLogins.increment();
      limit.failed(address);
      // Not the user name, which is often a password in the wrong field.
      failures.log(peer, "failed logins", () -> "A login to the console from " + peer + " failed");
      while (endNanos - System.nanoTime() > 0) {
        LockSupport.parkNanos(endNanos - System.nanoTime());
      }
      throw new HttpException(
          401,
          credential.isToken()
              ? "The token is invalid or has expired."
              : "The user name or the password is wrong.");
    } finally {
      lane.leave(address);
    }
  }

  private Optional<Session> check(Credential credential, Peer peer, Client client, long openedMs) {
    Object users = storedUsers.get();
    long nowMs = clock.millis();
    return login
        .check(credential, peer, client.tls())
        .map(ok -> new Session(credential, ok.principal(), openedMs, nowMs, validMs(ok), users));
  }

  private static long validMs(Success success) {
    return success.sessionMs() > 0 ? Math.min(success.sessionMs(), RECHECK_MS) : RECHECK_MS;
  }

  /** A user with too many sessions loses the oldest one, and not somebody else's. */
  private synchronized void add(Object key, Session session) {
    Object oldestOwn = null;
    int own = 0;
    for (Map.Entry<Object, Session> other : sessions.entrySet()) {
      if (other.getValue().principal.equals(session.principal) && own++ == 0) {
        oldestOwn = other.getKey();
      }
    }
    if (own >= MAX_PER_USER) {
      sessions.remove(oldestOwn);
    } else if (sessions.size() >= MAX_SESSIONS) {
      sessions.remove(sessions.keySet().iterator().next());
    }
    sessions.put(key, session);
  }

  /**
   * The key of a script's session. Its type keeps a cookie from matching it. A principal builder
   * sees the address and the certificate, so another client needs its own login.
   */
  private record ScriptKey(String sha256, InetAddress address, List<Certificate> certificates) {
    static ScriptKey of(Credential credential, Client client) {
      return new ScriptKey(
          hashOf(credential), client.remote().getAddress(), certificatesOf(client.tls()));
    }

    private static String hashOf(Credential credential) {
      String text = (credential.isToken() ? "" : credential.user() + ":") + credential.secret();
      try {
        byte[] bytes = (credential.isToken() + text).getBytes(StandardCharsets.UTF_8);
        return Base64.getEncoder()
            .encodeToString(MessageDigest.getInstance("SHA-256").digest(bytes));
      } catch (NoSuchAlgorithmException e) {
        throw new IllegalStateException("Every JDK has SHA-256", e);
      }
    }

    private static List<Certificate> certificatesOf(SSLSession tls) {
      try {
        return tls == null ? List.of() : List.of(tls.getPeerCertificates());
      } catch (SSLPeerUnverifiedException none) {
        return List.of();
      }
    }
  }
}
