package io.tidelog.cli.security;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.DelegationTokenDisabledException;
import org.apache.kafka.common.errors.DelegationTokenNotFoundException;
import org.apache.kafka.common.errors.DelegationTokenOwnerMismatchException;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;

/**
 * The delegation tokens that log in as one user. Tidelog's controller removes them with the user,
 * but Kafka's leaves them valid.
 */
record OwnedTokens(BrokerOptions broker, BrokerAdmin admin, String user) {
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(250);
  private static final int LOGIN_ROUNDS = 8;

  /**
   * Those that the administrator may see.
   *
   * @param isRequired whether it is an error if the broker does not list tokens for this client
   */
  List<DelegationToken> list(boolean isRequired) {
    return admin
        .awaitUnless(
            isRequired ? DelegationTokenDisabledException.class : ApiException.class,
            "tokens could not be listed",
            describe(admin))
        .orElse(List.of())
        .stream()
        .filter(token -> token.tokenInfo().owner().equals(principal()))
        .toList();
  }

  /** Expires the tokens that the administrator may expire, and returns the other valid ones. */
  List<DelegationToken> expireAsAdmin(List<DelegationToken> tokens) {
    List<DelegationToken> left = new ArrayList<>();
    for (DelegationToken token : tokens) {
      try {
        expire(admin, token).toCompletionStage().toCompletableFuture().join();
      } catch (CompletionException e) {
        switch (e.getCause()) {
          case DelegationTokenNotFoundException _ -> {}
          case DelegationTokenOwnerMismatchException _ -> left.add(token);
          default -> throw broker.failure(notExpired(token), e.getCause());
        }
      }
    }
    return left;
  }

  /**
   * Expires the tokens of a deleted user. Kafka lets only a token's owner and renewers do that, not
   * even a super user. So this may log in as the user, with a temporary random password.
   */
  void expire(List<DelegationToken> tokens) {
    List<DelegationToken> left = expireAsAdmin(tokens);
    if (left.isEmpty()) {
      return;
    }
    String password = UUID.randomUUID().toString();
    List<ScramMechanism> set = new ArrayList<>();
    try {
      for (ScramMechanism mechanism : NewUser.ALL_MECHANISMS) {
        ScramCredentialInfo info = new ScramCredentialInfo(mechanism, NewUser.MIN_ITERATIONS);
        UsersCommand.alter(
            admin,
            "the tokens were not expired, because no temporary password could be set",
            new UserScramCredentialUpsertion(user, info, password));
        set.add(mechanism);
      }
      expireAsOwner(left, password);
    } finally {
      for (ScramMechanism mechanism : set) {
        UsersCommand.alter(
            admin,
            "the temporary password of " + user + " could not be deleted",
            new UserScramCredentialDeletion(user, mechanism));
      }
    }
  }

  /** The listener may have only one mechanism, and a broker learns a password a moment later. */
  private void expireAsOwner(List<DelegationToken> tokens, String password) {
    for (int round = 0; round < LOGIN_ROUNDS; round++) {
      for (ScramMechanism mechanism : NewUser.ALL_MECHANISMS) {
        try (BrokerAdmin owner =
            BrokerAdmin.openAs(broker, mechanism.mechanismName(), user, password)) {
          if (owner
              .awaitUnless(
                  AuthenticationException.class, "the tokens were not expired", describe(owner))
              .isPresent()) {
            tokens.forEach(token -> owner.await(notExpired(token), expire(owner, token)));
            return;
          }
        }
      }
      LockSupport.parkNanos(RETRY_NANOS);
    }
    throw CommandException.failed(
        "the tokens were not expired, because %s cannot log in at %s; run the command again on a listener with SCRAM"
            .formatted(user, broker.bootstrap()));
  }

  private KafkaPrincipal principal() {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user);
  }

  private KafkaFuture<List<DelegationToken>> describe(BrokerAdmin client) {
    return client
        .admin()
        .describeDelegationToken(new DescribeDelegationTokenOptions().owners(List.of(principal())))
        .delegationTokens();
  }

  private static KafkaFuture<Long> expire(BrokerAdmin client, DelegationToken token) {
    ExpireDelegationTokenOptions atOnce = new ExpireDelegationTokenOptions().expiryTimePeriodMs(-1);
    return client.admin().expireDelegationToken(token.hmac(), atOnce).expiryTimestamp();
  }

  private static String notExpired(DelegationToken token) {
    return "token " + token.tokenInfo().tokenId() + " was not expired";
  }
}
