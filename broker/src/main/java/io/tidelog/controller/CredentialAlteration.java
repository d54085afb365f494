package io.tidelog.controller;

import io.tidelog.metadata.MetadataRecords;
import io.tidelog.metadata.Users;
import java.security.GeneralSecurityException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.errors.DuplicateResourceException;
import org.apache.kafka.common.errors.ResourceNotFoundException;
import org.apache.kafka.common.errors.UnacceptableCredentialException;
import org.apache.kafka.common.errors.UnsupportedSaslMechanismException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.metadata.RemoveUserScramCredentialRecord;
import org.apache.kafka.common.metadata.UserScramCredentialRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Turns changes of SCRAM credentials into records. */
public final class CredentialAlteration {
  /** As in Kafka. */
  private static final int MAX_ITERATIONS = 16_384;

  private final MetadataImage image;
  private final Map<String, Outcome<ApiMessage>> records = new LinkedHashMap<>();

  private CredentialAlteration(MetadataImage image) {
    this.image = image;
  }

  /** Returns the record or the error for each user. A request may name a user only once. */
  static ControllerResult<Map<String, Outcome<ApiMessage>>> decide(
      MetadataImage image, AlterUserScramCredentialsRequestData request) {
    CredentialAlteration alteration = new CredentialAlteration(image);
    request
        .deletions()
        .forEach(item -> alteration.add(item.name(), Outcome.from(() -> alteration.record(item))));
    request
        .upsertions()
        .forEach(item -> alteration.add(item.name(), Outcome.from(() -> alteration.record(item))));
    return new ControllerResult<>(alteration.accepted(), alteration.records);
  }

  private List<ApiMessageAndVersion> accepted() {
    List<ApiMessageAndVersion> accepted = new ArrayList<>();
    List<String> deleted = new ArrayList<>();
    records.forEach((user, outcome) -> {
      if (!outcome.isRejected()) {
        accepted.add(MetadataRecords.version0(outcome.value()));
        if (outcome.value() instanceof RemoveUserScramCredentialRecord && hasOneCredential(user)) {
          deleted.add(user);
        }
      }
    });
    accepted.addAll(Users.tokenRemovals(image, deleted));
    return accepted;
  }

  private boolean hasOneCredential(String user) {
    return image.scram().mechanisms().values().stream().filter(all -> all.containsKey(user)).count()
        == 1;
  }

  private void add(String user, Outcome<ApiMessage> outcome) {
    records.merge(
        user,
        outcome,
        (first, second) ->
            first.isRejected()
                ? first
                : Outcome.rejected(
                    new DuplicateResourceException("The request names this user more than once")));
  }

  private ApiMessage record(ScramCredentialDeletion request) {
    requireSupport();
    ScramMechanism mechanism = check(request.name(), request.mechanism());
    if (!image.scram().mechanisms().getOrDefault(mechanism, Map.of()).containsKey(request.name())) {
      throw new ResourceNotFoundException("The user has no credential for this SCRAM mechanism");
    }
    return new RemoveUserScramCredentialRecord()
        .setName(request.name())
        .setMechanism(mechanism.type());
  }

  private ApiMessage record(ScramCredentialUpsertion request) {
    requireSupport();
    return recordOf(request);
  }

  /**
   * The record that stores this credential.
   *
   * @throws org.apache.kafka.common.errors.ApiException if the credential is rejected
   */
  public static UserScramCredentialRecord recordOf(ScramCredentialUpsertion request) {
    ScramMechanism mechanism = check(request.name(), request.mechanism());
    ScramCredential credential = credential(mechanism, request);
    return new UserScramCredentialRecord()
        .setName(request.name())
        .setMechanism(mechanism.type())
        .setSalt(credential.salt())
        .setStoredKey(credential.storedKey())
        .setServerKey(credential.serverKey())
        .setIterations(credential.iterations());
  }

  private void requireSupport() {
    if (!image.features().metadataVersionOrThrow().isScramSupported()) {
      throw new UnsupportedVersionException("SCRAM requires metadata.version 3.5-IV2 or later");
    }
  }

  private static ScramMechanism check(String user, byte type) {
    if (user.isEmpty()) {
      throw new UnacceptableCredentialException("The user name must not be empty");
    }
    ScramMechanism mechanism = ScramMechanism.fromType(type);
    if (mechanism == ScramMechanism.UNKNOWN) {
      throw new UnsupportedSaslMechanismException("Unknown SCRAM mechanism " + type);
    }
    return mechanism;
  }

  /** Derives the stored keys from the salted password, which is not stored. */
  private static ScramCredential credential(
      ScramMechanism mechanism, ScramCredentialUpsertion request) {
    var rules =
        org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
            mechanism.mechanismName());
    int iterations = request.iterations();
    if (iterations < rules.minIterations() || iterations > MAX_ITERATIONS) {
      throw new UnacceptableCredentialException(
          "The iteration count is %d, expected %d to %d"
              .formatted(iterations, rules.minIterations(), MAX_ITERATIONS));
    }

    try {
      return new ScramFormatter(rules)
          .generateCredential(request.salt(), request.saltedPassword(), iterations);
    } catch (GeneralSecurityException e) {
      throw new UnsupportedSaslMechanismException(e.getMessage(), e);
    }
  }
}
