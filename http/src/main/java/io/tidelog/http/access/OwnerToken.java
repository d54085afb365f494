package io.tidelog.http.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.http.Client;
import io.tidelog.http.HttpException;
import io.tidelog.protocol.Peer;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.jspecify.annotations.NullMarked;

/**
 * Admits whoever has the token that a command has printed. The token is also the id of the only
 * session. It must be too long to guess, because failed logins are not limited.
 */
@NullMarked
final class OwnerToken extends Logins {
  private static final KafkaPrincipal OWNER = new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "owner");

  private final String token;

  OwnerToken(String token) {
    this.token = token;
  }

  @Override
  List<String> methods() {
    return List.of("token");
  }

  @Override
  String open(Credential credential, Peer peer, Client client) {
    authenticate(credential, peer, client);
    return token;
  }

  @Override
  KafkaPrincipal authenticate(Credential credential, Peer peer, Client client) {
    return find(credential.secret().strip(), peer, client)
        .orElseThrow(
            () -> new HttpException(401, "This is not the token that the command printed."));
  }

  @Override
  Optional<KafkaPrincipal> find(Object id, Peer peer, Client client) {
    return MessageDigest.isEqual(token.getBytes(UTF_8), id.toString().getBytes(UTF_8))
        ? Optional.of(OWNER)
        : Optional.empty();
  }

  @Override
  void close(Object id) {}
}
