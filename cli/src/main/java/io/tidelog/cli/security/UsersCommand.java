package io.tidelog.cli.security;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.text.Escape;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialAlteration;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog users}. */
@Command(
    name = "users",
    synopsisSubcommandLabel = "COMMAND",
    description = {"List, add or delete SCRAM users.", ""},
    footer = {"", "Example:", "  tidelog users add alice"})
public final class UsersCommand {
  private UsersCommand() {}

  /** The command with its subcommands. */
  public static CommandLine commandLine(InstantSource clock, Streams streams) {
    return new CommandLine(new UsersCommand())
        .addSubcommand(new ListUsers(streams))
        .addSubcommand(new Add(clock, streams))
        .addSubcommand(new Delete(streams));
  }

  /** The credentials by user name, sorted. */
  private static Map<String, List<ScramCredentialInfo>> credentials(BrokerAdmin admin) {
    Map<String, List<ScramCredentialInfo>> users = new TreeMap<>();
    admin
        .await("users could not be listed", admin.admin().describeUserScramCredentials().all())
        .forEach((name, user) ->
            users.put(
                name,
                user.credentialInfos().stream()
                    .sorted(Comparator.comparing(ScramCredentialInfo::mechanism))
                    .toList()));
    return users;
  }

  /** One request for each credential, because a request may name a user only once. */
  static void alter(BrokerAdmin admin, String what, UserScramCredentialAlteration change) {
    admin.await(what, admin.admin().alterUserScramCredentials(List.of(change)).all());
  }

  private static Row row(String name, ScramCredentialInfo credential) {
    return Row.of("user")
        .with("name", name)
        .with("mechanism", credential.mechanism().mechanismName())
        .with("iterations", credential.iterations());
  }

  @Command(
      name = "list",
      description = {"Print each user's SCRAM mechanisms.", ""},
      footer = {"", "Example:", "  tidelog users list --command-config client.properties"})
  static final class ListUsers implements Callable<Integer> {
    private final Streams streams;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    ListUsers(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      List<Row> rows = new ArrayList<>();
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        credentials(admin).forEach((name, all) -> all.forEach(one -> rows.add(row(name, one))));
      }
      Output out = format.open(streams);
      out.table(rows);
      out.noteIfEmpty(rows, "There are no SCRAM users.");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "add",
      description = {
        "Add a user, or change a user's password.",
        "",
        "On a terminal it asks for the password; otherwise it reads standard input. With --data or"
            + " --server-config it writes to the directory of a stopped broker, or to an empty one."
            + " For a new cluster, use --server-config on each controller before it first starts.",
        ""
      },
      footer = {
        "",
        "Examples:",
        "  tidelog users add alice --command-config client.properties",
        "  tidelog users add admin --data /var/lib/tidelog --password-file admin.password"
      })
  static final class Add implements Callable<Integer> {
    private final InstantSource clock;
    private final Streams streams;

    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name;

    @Mixin private PasswordOptions password;

    @Option(
        names = "--mechanism",
        paramLabel = "NAME",
        description = "SCRAM-SHA-256 or SCRAM-SHA-512 (default: both).")
    private String mechanism;

    @Option(
        names = "--iterations",
        paramLabel = "N",
        description = "Hash iterations, 4096 to 16384 (default: 4096).")
    private int iterations = NewUser.MIN_ITERATIONS;

    @Option(
        names = "--data",
        paramLabel = "DIR",
        description = "The data directories of a stopped broker, separated by commas.")
    private String data;

    @Option(
        names = "--server-config",
        paramLabel = "FILE",
        description =
            "The settings file of a stopped broker, for log.dirs, node.id and cluster.id.")
    private Path serverConfig;

    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Add(InstantSource clock, Streams streams) {
      this.clock = clock;
      this.streams = streams;
    }

    @Override
    public Integer call() {
      NewUser user = new NewUser(name, mechanisms(), iterations);
      Output out = format.open(streams);
      if (data == null && serverConfig == null) {
        addToRunningBroker(user, out);
      } else if (StoppedBroker.of(serverConfig, data)
          .add(user, password.read(streams, name), clock)) {
        out.note(
            "This takes effect when a new cluster first starts. Do the same on each of its controllers before that.");
      }
      if (!name.matches("\\p{ASCII}+")) {
        out.note("This user cannot log in, because Kafka's SCRAM takes only ASCII names.");
      }
      List<String> names = user.mechanisms().stream().map(ScramMechanism::mechanismName).toList();
      out.result(
          Row.of("user").with("name", name).with("mechanisms", names),
          "Set the password of " + name + " for " + String.join(" and ", names));
      return ExitCode.OK;
    }

    private void addToRunningBroker(NewUser user, Output out) {
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        String secret = password.read(streams, name);
        for (ScramMechanism one : user.mechanisms()) {
          alter(
              admin,
              "the " + one.mechanismName() + " password of " + name + " could not be set",
              new UserScramCredentialUpsertion(
                  name, new ScramCredentialInfo(one, iterations), secret));
        }
      }
      if (mechanism != null) {
        out.note("A password that this user has for the other SCRAM mechanism stays valid.");
      }
    }

    private List<ScramMechanism> mechanisms() {
      if (mechanism == null) {
        return NewUser.ALL_MECHANISMS;
      }
      for (ScramMechanism known : NewUser.ALL_MECHANISMS) {
        if (known.mechanismName().equalsIgnoreCase(mechanism)) {
          return List.of(known);
        }
      }
      throw CommandException.usage(
          "--mechanism is \"%s\", expected SCRAM-SHA-256 or SCRAM-SHA-512"
              .formatted(Escape.of(mechanism)));
    }
  }

  @Command(
      name = "delete",
      description = {
        "Delete a user's SCRAM credentials and delegation tokens.",
        "",
        "The user's connections close. Its ACLs and quotas stay. Kafka's brokers keep the"
            + " connections open.",
        ""
      },
      footer = {"", "Example:", "  tidelog users delete alice --execute"})
  static final class Delete implements Callable<Integer> {
    private final Streams streams;

    @Parameters(paramLabel = "NAME", description = "The user name.")
    private String name;

    @Option(
        names = "--expire-tokens",
        description = "Fail if this client cannot list the user's delegation tokens.")
    private boolean requiresTokenList;

    @Mixin private ExecuteOption execute;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Delete(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      Output out = format.open(streams);
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        List<ScramCredentialInfo> found = credentials(admin).getOrDefault(name, List.of());
        OwnedTokens owned = new OwnedTokens(broker, admin, name);
        List<DelegationToken> tokens = owned.list(requiresTokenList);
        if (found.isEmpty() && tokens.isEmpty()) {
          throw CommandException.failed(
              "user " + Escape.of(name) + " does not exist; see `tidelog users list`");
        }
        // These go first, because a user who deletes itself can do nothing afterwards.
        List<DelegationToken> left = execute.isSet() ? owned.expireAsAdmin(tokens) : List.of();
        out.table(found.stream().map(credential -> delete(admin, credential)).toList());
        owned.expire(left);
        out.table(tokens.stream().map(this::tokenRow).toList());
      }
      execute.noteDryRun(out, "delete this user");
      return ExitCode.OK;
    }

    private Row delete(BrokerAdmin admin, ScramCredentialInfo credential) {
      if (execute.isSet()) {
        alter(
            admin,
            "user " + Escape.of(name) + " could not be deleted",
            new UserScramCredentialDeletion(name, credential.mechanism()));
      }
      return row(name, credential).with("status", execute.status());
    }

    private Row tokenRow(DelegationToken token) {
      return Row.of("token")
          .with("id", token.tokenInfo().tokenId())
          .with("status", execute.status());
    }
  }
}
