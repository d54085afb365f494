package io.tidelog.security.auth;

import io.tidelog.metadata.Users;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.NoSuchAlgorithmException;
import java.time.InstantSource;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import javax.crypto.SecretKey;
import javax.crypto.spec.SecretKeySpec;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.CallbackHandler;
import javax.security.auth.callback.NameCallback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.ScramCredentialCallback;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCredentialCallback;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.DelegationTokenData;
import org.apache.kafka.metadata.ScramCredentialData;
import org.apache.kafka.security.DelegationTokenManager;

/**
 * Looks up SCRAM users and delegation tokens in the published metadata image. There is no copy to
 * keep current, so a change applies before its admin request is answered. Thread-safe.
 */
final class ScramCredentials implements AuthenticateCallbackHandler {
  private static final int MAX_DERIVED = 10_000;

  private final ScramMechanism mechanism;
  private final Supplier<MetadataImage> image;
  private final InstantSource clock;

  /** Null if delegation tokens are disabled. */
  private final SecretKey tokenSecret;

  /** By token id. Deriving one takes milliseconds, so it is done at the token's first login. */
  private final Map<String, ScramCredential> derived = new ConcurrentHashMap<>();

  ScramCredentials(
      ListenerConfig config, String mechanism, Supplier<MetadataImage> image, InstantSource clock) {
    this.mechanism = ScramMechanism.forMechanismName(mechanism);
    this.image = image;
    this.clock = clock;
    Password secret = config.get(ListenerConfig.TOKEN_SECRET, Password.class);
    this.tokenSecret =
        secret == null || secret.value().isEmpty()
            ? null
            : new SecretKeySpec(secret.value().getBytes(StandardCharsets.UTF_8), "HmacSHA512");
  }

  /**
   * The handler for one login.
   *
   * @param revocation receives the check whether that login's user or token has been deleted
   */
  CallbackHandler reportingTo(Consumer<BooleanSupplier> revocation) {
    return callbacks -> handle(callbacks, revocation);
  }

  @Override
  public void handle(Callback[] callbacks) throws IOException, UnsupportedCallbackException {
    handle(callbacks, _ -> {});
  }

  private void handle(Callback[] callbacks, Consumer<BooleanSupplier> revocation)
      throws IOException, UnsupportedCallbackException {
    String name = "";
    for (Callback callback : callbacks) {
      if (callback instanceof NameCallback named) {
        name = named.getDefaultName();
      } else if (callback instanceof DelegationTokenCredentialCallback token) {
        findToken(name, token);
        revocation.accept(tokenIsGone(name));
      } else if (callback instanceof ScramCredentialCallback user) {
        user.scramCredential(findUser(name));
        revocation.accept(userIsGone(name));
      } else {
        throw new UnsupportedCallbackException(callback);
      }
    }
  }

  /** A new password revokes nothing, so that running clients can change to it one by one. */
  private BooleanSupplier userIsGone(String name) {
    return () -> !Users.exists(image.get(), name);
  }

  private BooleanSupplier tokenIsGone(String id) {
    return () -> {
      DelegationTokenData stored = image.get().delegationTokens().tokens().get(id);
      return stored == null || stored.tokenInformation().expiryTimestamp() <= clock.millis();
    };
  }

  private ScramCredential findUser(String name) {
    var key = org.apache.kafka.clients.admin.ScramMechanism.fromType(mechanism.type());
    ScramCredentialData user =
        image.get().scram().mechanisms().getOrDefault(key, Map.of()).get(name);
    return user == null ? null : user.toCredential();
  }

  private void findToken(String id, DelegationTokenCredentialCallback result) throws IOException {
    DelegationTokenData stored = image.get().delegationTokens().tokens().get(id);
    if (stored == null || tokenSecret == null) {
      return;
    }
    TokenInformation token = stored.tokenInformation();
    if (token.expiryTimestamp() > clock.millis()) {
      result.tokenOwner(token.owner().getName());
      result.tokenExpiryTimestamp(token.expiryTimestamp());
      result.scramCredential(credentialOf(id));
    }
  }

  private ScramCredential credentialOf(String tokenId) throws IOException {
    ScramCredential credential = derived.get(tokenId);
    if (credential == null) {
      String password =
          Base64.getEncoder()
              .encodeToString(DelegationTokenManager.createHmac(tokenId, tokenSecret));
      try {
        credential =
            new ScramFormatter(mechanism).generateCredential(password, mechanism.minIterations());
      } catch (NoSuchAlgorithmException e) {
        throw new IOException(e);
      }
      if (derived.size() >= MAX_DERIVED) {
        derived.clear();
      }
      derived.put(tokenId, credential);
    }
    return credential;
  }

  @Override
  public void configure(Map<String, ?> configs, String name, List<AppConfigurationEntry> jaas) {
    // The constructor has all that is needed.
  }

  @Override
  public void close() {
    derived.clear();
  }
}
