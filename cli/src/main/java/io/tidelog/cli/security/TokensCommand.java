package io.tidelog.cli.security;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * {@code tidelog tokens}. A token is named by its id, so that its HMAC appears on no command line.
 */
@Command(
    name = "tokens",
    synopsisSubcommandLabel = "COMMAND",
    description = {"Create, list, renew or expire delegation tokens.", ""},
    footer = {"", "Example:", "  tidelog tokens create --command-config alice.properties"})
public final class TokensCommand {
  private static final Pattern DURATION = Pattern.compile("([1-9]\\d{0,8})([smhd])");
  private static final long BROKER_DEFAULT = -1;
  private static final long AT_ONCE = -1;

  private TokensCommand() {}

  /** The command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new TokensCommand())
        .addSubcommand(new Create(streams))
        .addSubcommand(new ListTokens(streams))
        .addSubcommand(new Renew(streams))
        .addSubcommand(new Expire(streams));
  }

  private abstract static class Subcommand implements Callable<Integer> {
    private final Streams streams;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Subcommand(Streams streams) {
      this.streams = streams;
    }

    abstract void run(BrokerAdmin admin, Output output);

    @Override
    public Integer call() {
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        run(admin, format.open(streams));
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "create",
      description = {"Create a token, and print its id and its HMAC, which is the password.", ""},
      footer = {"", "Example:", "  tidelog tokens create --renewer scheduler --max-lifetime 2d"})
  static final class Create extends Subcommand {
    @Option(
        names = "--owner",
        paramLabel = "USER",
        description = "The user as whom the token logs in (default: you).")
    private String owner;

    @Option(
        names = "--renewer",
        paramLabel = "USER",
        description = "Another user who may renew and expire it. Repeatable.")
    private List<String> renewers = new ArrayList<>();

    @Option(
        names = "--max-lifetime",
        paramLabel = "DURATION",
        description = "Such as 90m, 12h or 2d (default: the longest that the broker allows).")
    private String maxLifetime;

    Create(Streams streams) {
      super(streams);
    }

    @Override
    void run(BrokerAdmin admin, Output output) {
      CreateDelegationTokenOptions options =
          new CreateDelegationTokenOptions()
              .renewers(renewers.stream().map(TokensCommand::principal).toList())
              .maxLifetimeMs(millis("--max-lifetime", maxLifetime));
      if (owner != null) {
        options.owner(principal(owner));
      }
      DelegationToken token =
          admin.await(
              "the token was not created",
              admin.admin().createDelegationToken(options).delegationToken());
      Row row = row(token.tokenInfo()).with("hmac", token.hmacAsBase64String());
      output.table(List.of(row), "hmac");
      if (output.isForReading()) {
        output.result(
            row,
            "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"%s\" password=\"%s\" tokenauth=\"true\";"
                .formatted(token.tokenInfo().tokenId(), token.hmacAsBase64String()));
      }
    }
  }

  @Command(
      name = "list",
      description = {"Print the tokens that you may see, without their HMACs.", ""},
      footer = {"", "Example:", "  tidelog tokens list --command-config admin.properties"})
  static final class ListTokens extends Subcommand {
    ListTokens(Streams streams) {
      super(streams);
    }

    @Override
    void run(BrokerAdmin admin, Output output) {
      List<Row> rows = visible(admin).stream().map(token -> row(token.tokenInfo())).toList();
      output.table(rows);
      output.noteIfEmpty(rows, "There are no tokens that you may see.");
    }
  }

  @Command(
      name = "renew",
      description = {"Move the expiry time of a token, up to its maximum lifetime.", ""},
      footer = {"", "Example:", "  tidelog tokens renew 3mWq0cRmTP6gU1l8Zk5Hxw --for 12h"})
  static final class Renew extends Subcommand {
    @Parameters(paramLabel = "ID", description = "The token id.")
    private String id;

    @Option(
        names = "--for",
        paramLabel = "DURATION",
        description = "From now, such as 12h (default: the longest that the broker allows).")
    private String period;

    Renew(Streams streams) {
      super(streams);
    }

    @Override
    void run(BrokerAdmin admin, Output output) {
      RenewDelegationTokenOptions options =
          new RenewDelegationTokenOptions().renewTimePeriodMs(millis("--for", period));
      Instant expires =
          Instant.ofEpochMilli(
              admin.await(
                  "token " + id + " was not renewed",
                  admin.admin().renewDelegationToken(hmac(admin, id), options).expiryTimestamp()));
      output.result(
          Row.of("renewed").with("id", id).with("expires", expires),
          "Token " + id + " now expires at " + expires + ".");
    }
  }

  @Command(
      name = "expire",
      description = {"Remove a token, so that nobody can log in with it any more.", ""},
      footer = {"", "Example:", "  tidelog tokens expire 3mWq0cRmTP6gU1l8Zk5Hxw"})
  static final class Expire extends Subcommand {
    @Parameters(paramLabel = "ID", description = "The token id.")
    private String id;

    Expire(Streams streams) {
      super(streams);
    }

    @Override
    void run(BrokerAdmin admin, Output output) {
      ExpireDelegationTokenOptions options =
          new ExpireDelegationTokenOptions().expiryTimePeriodMs(AT_ONCE);
      admin.await(
          "token " + id + " was not expired",
          admin.admin().expireDelegationToken(hmac(admin, id), options).expiryTimestamp());
      output.result(Row.of("expired").with("id", id), "Expired token " + id + ".");
    }
  }

  private static List<DelegationToken> visible(BrokerAdmin admin) {
    return admin.await(
        "tokens could not be listed", admin.admin().describeDelegationToken().delegationTokens());
  }

  private static byte[] hmac(BrokerAdmin admin, String id) {
    for (DelegationToken token : visible(admin)) {
      if (token.tokenInfo().tokenId().equals(id)) {
        return token.hmac();
      }
    }
    throw CommandException.failed("token " + id + " does not exist, or you may not see it");
  }

  private static Row row(TokenInformation token) {
    return Row.of("token")
        .with("id", token.tokenId())
        .with("owner", token.ownerAsString())
        .with("requester", token.tokenRequesterAsString())
        .with("renewers", List.copyOf(token.renewersAsString()))
        .with("expires", Instant.ofEpochMilli(token.expiryTimestamp()))
        .with("renewableUntil", Instant.ofEpochMilli(token.maxTimestamp()));
  }

  private static KafkaPrincipal principal(String user) {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, user.replaceFirst("^User:", ""));
  }

  private static long millis(String option, String duration) {
    if (duration == null) {
      return BROKER_DEFAULT;
    }
    Matcher parts = DURATION.matcher(duration);
    if (!parts.matches()) {
      throw CommandException.usage(
          option + " is \"" + duration + "\", expected a duration such as 30s, 90m, 12h or 2d");
    }
    long unitMs =
        switch (parts.group(2)) {
          case "s" -> 1_000;
          case "m" -> 60_000;
          case "h" -> 3_600_000;
          default -> 86_400_000;
        };
    return Long.parseLong(parts.group(1)) * unitMs;
  }
}
