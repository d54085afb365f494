package io.tidelog.http.access;

import io.tidelog.http.Client;
import io.tidelog.protocol.Peer;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.NullMarked;

/** Checks the credentials for a {@link Gate}. A wrong one causes an HttpException. Thread-safe. */
@NullMarked
public abstract sealed class Logins permits Sessions, OwnerToken {
  /** See {@link Gate#methods}. */
  abstract List<String> methods();

  /** Starts a session, and returns its id. */
  abstract String open(Credential credential, Peer peer, Client client);

  /** Checks the credential of one request. */
  abstract KafkaPrincipal authenticate(Credential credential, Peer peer, Client client);

  /** The user of a session; empty if the session is unknown or has ended. */
  abstract Optional<KafkaPrincipal> find(Object id, Peer peer, Client client);

  abstract void close(Object id);
}
