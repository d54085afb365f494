package io.tidelog.metadata;

import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.metadata.RemoveDelegationTokenRecord;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.DelegationTokenData;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.jspecify.annotations.NullMarked;

/** SCRAM users. A user is deleted with its last credential, and its delegation tokens go too. */
@NullMarked
public final class Users {
  private Users() {}

  public static boolean exists(MetadataImage image, String name) {
    return image.scram().mechanisms().values().stream().anyMatch(users -> users.containsKey(name));
  }

  /** The records that remove the tokens which log in as these users. */
  public static List<ApiMessageAndVersion> tokenRemovals(
      MetadataImage image, Collection<String> deleted) {
    Set<KafkaPrincipal> owners =
        deleted.stream()
            .map(name -> new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name))
            .collect(Collectors.toSet());
    return image.delegationTokens().tokens().values().stream()
        .map(DelegationTokenData::tokenInformation)
        .filter(token -> owners.contains(token.owner()))
        .map(token -> new RemoveDelegationTokenRecord().setTokenId(token.tokenId()))
        .map(MetadataRecords::version0)
        .toList();
  }
}
