package io.tidelog.cli.security;

import io.tidelog.cli.terminal.CommandException;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import picocli.CommandLine.Option;

/** The options that say whom a quota applies to. */
final class QuotaEntityOptions {
  @Option(names = "--user", paramLabel = "NAME", description = "A user.")
  private String user;

  @Option(names = "--default-user", description = "Each user that has no quota of its own.")
  private boolean defaultUser;

  @Option(names = "--client-id", paramLabel = "ID", description = "A client id.")
  private String clientId;

  @Option(
      names = "--default-client-id",
      description = "Each client id that has no quota of its own.")
  private boolean defaultClientId;

  @Option(names = "--ip", paramLabel = "ADDRESS", description = "An IP address.")
  private String ip;

  @Option(names = "--default-ip", description = "Each address that has no quota of its own.")
  private boolean defaultIp;

  /** The names by entity type. A null name stands for the default. May be empty. */
  Map<String, String> entries() {
    Map<String, String> entries = new HashMap<>();
    add(entries, ClientQuotaEntity.USER, user, defaultUser);
    add(entries, ClientQuotaEntity.CLIENT_ID, clientId, defaultClientId);
    add(entries, ClientQuotaEntity.IP, ip, defaultIp);
    if (entries.containsKey(ClientQuotaEntity.IP) && entries.size() > 1) {
      throw CommandException.usage("an IP address cannot be combined with a user or a client id");
    }
    if (user != null && user.startsWith("User:")) {
      throw CommandException.usage("--user is a principal, expected the name without User:");
    }
    return entries;
  }

  ClientQuotaEntity entity() {
    if (entries().isEmpty()) {
      throw CommandException.usage(
          "expected --user, --client-id, --ip, --default-user, --default-client-id or --default-ip");
    }
    return new ClientQuotaEntity(entries());
  }

  private static void add(
      Map<String, String> entries, String type, String name, boolean isDefault) {
    if (name != null && (isDefault || name.isEmpty() || name.equals("*"))) {
      throw CommandException.usage(
          "expected either --%s with one name, or --default-%s".formatted(type, type));
    }
    if (name != null || isDefault) {
      entries.put(type, name);
    }
  }
}
