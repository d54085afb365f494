package io.tidelog.controller;

import io.tidelog.metadata.MetadataRecords;
import java.security.GeneralSecurityException;
import java.util.LinkedHashMap;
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

/**
 * Decides on changes of the SCRAM credentials by which users prove to Kafka who they are; here
 * nobody is asked for one.
 */
final class CredentialAlteration {
  /** As in Kafka. */
  private static final int MOST_ITERATIONS = 16_384;

  private final MetadataImage image;
  private final Map<String, Outcome<ApiMessage>> records = new LinkedHashMap<>();

  private CredentialAlteration(MetadataImage image) {
    this.image = image;
  }

  /** Decides for each user, who may be named once; tells the record for each, or the error. */
  static ControllerResult<Map<String, Outcome<ApiMessage>>> decide(
      MetadataImage image, AlterUserScramCredentialsRequestData asked) {
    CredentialAlteration alteration = new CredentialAlteration(image);
    asked
        .deletions()
        .forEach(wish -> alteration.add(wish.name(), Outcome.from(() -> alteration.record(wish))));
    asked
        .upsertions()
        .forEach(wish -> alteration.add(wish.name(), Outcome.from(() -> alteration.record(wish))));
    return new ControllerResult<>(
        alteration.records.values().stream()
            .filter(outcome -> !outcome.isRejected())
            .map(outcome -> MetadataRecords.version0(outcome.value()))
            .toList(),
        alteration.records);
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

  private ApiMessage record(ScramCredentialDeletion wish) {
    ScramMechanism mechanism = check(wish.name(), wish.mechanism());
    if (!image.scram().mechanisms().getOrDefault(mechanism, Map.of()).containsKey(wish.name())) {
      throw new ResourceNotFoundException("There is no such credential to delete");
    }
    return new RemoveUserScramCredentialRecord()
        .setName(wish.name())
        .setMechanism(mechanism.type());
  }

  private ApiMessage record(ScramCredentialUpsertion wish) {
    ScramMechanism mechanism = check(wish.name(), wish.mechanism());
    ScramCredential credential = credential(mechanism, wish);
    return new UserScramCredentialRecord()
        .setName(wish.name())
        .setMechanism(mechanism.type())
        .setSalt(credential.salt())
        .setStoredKey(credential.storedKey())
        .setServerKey(credential.serverKey())
        .setIterations(credential.iterations());
  }

  private ScramMechanism check(String user, byte type) {
    if (!image.features().metadataVersionOrThrow().isScramSupported()) {
      throw new UnsupportedVersionException("The metadata.version is too low for SCRAM");
    }
    if (user.isEmpty()) {
      throw new UnacceptableCredentialException("A user must have a name");
    }
    ScramMechanism mechanism = ScramMechanism.fromType(type);
    if (mechanism == ScramMechanism.UNKNOWN) {
      throw new UnsupportedSaslMechanismException("There is no SCRAM mechanism " + type);
    }
    return mechanism;
  }

  /** From the salted password come the keys that are stored; it cannot be had from them. */
  private static ScramCredential credential(
      ScramMechanism mechanism, ScramCredentialUpsertion wish) {
    var rules =
        org.apache.kafka.common.security.scram.internals.ScramMechanism.forMechanismName(
            mechanism.mechanismName());
    int iterations = wish.iterations();
    if (iterations < rules.minIterations() || iterations > MOST_ITERATIONS) {
      throw new UnacceptableCredentialException(
          "%d iterations, expected %d to %d"
              .formatted(iterations, rules.minIterations(), MOST_ITERATIONS));
    }
    if (wish.saltedPassword().length == 0) {
      throw new UnacceptableCredentialException("The salted password is empty");
    }
    try {
      return new ScramFormatter(rules)
          .generateCredential(wish.salt(), wish.saltedPassword(), iterations);
    } catch (GeneralSecurityException e) {
      throw new UnsupportedSaslMechanismException(e.getMessage(), e);
    }
  }
}
