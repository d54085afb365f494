package io.tidelog.cli.security;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.ClientConfigs;
import io.tidelog.cli.client.ClientPropertiesFile;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Profiles;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.text.Escape;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog profiles}. */
@Command(
    name = "profiles",
    synopsisSubcommandLabel = "COMMAND",
    description = {
      "Save the address, login and schema registry of a cluster under a name.",
      "",
      "A command uses a profile only if --profile or TIDELOG_PROFILE names it.",
      ""
    },
    footer = {"", "Example:", "  tidelog profiles set prod --command-config client.properties"})
public final class ProfilesCommand {
  private static final String SERVERS = "bootstrap.servers";
  private static final String PROTOCOL = "security.protocol";
  private static final String REGISTRY = "schema.registry.url";

  /** Lists what may be printed, because a plugin's secret can have any name. */
  private static final Pattern PUBLIC =
      Pattern.compile(
          "acks|client\\.id|.*\\.(servers|protocol|mechanism|location|type|url|class|level|ms|bytes)");

  private ProfilesCommand() {}

  /** The command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new ProfilesCommand())
        .addSubcommand(new SetProfile(streams))
        .addSubcommand(new ListProfiles(streams))
        .addSubcommand(new Describe(streams))
        .addSubcommand(new Delete(streams));
  }

  private static Profiles profiles() {
    return Profiles.of(System.getenv());
  }

  private static String shown(String name, String value) {
    if (value == null) {
      return null;
    }
    return PUBLIC.matcher(name).matches()
        ? value
            .replaceAll("(?s)^(https?://)?.*@", "$1[hidden]@")
            .replaceAll("(?s)\\?.*", "?[hidden]")
        : "[hidden]";
  }

  @Command(
      name = "set",
      description = {
        "Create or change a profile.",
        "",
        "Configs that no option names keep their values. Nothing is sent to a broker.",
        ""
      },
      footer = {
        "",
        "Examples:",
        "  tidelog profiles set dev -b localhost:9092 --registry http://localhost:8081",
        "  tidelog profiles set prod -b broker:9093 --ca ca.pem --user alice",
        "  tidelog profiles set prod --command-config client.properties"
      })
  static final class SetProfile implements Callable<Integer> {
    private final Streams streams;

    @Parameters(paramLabel = "NAME", description = "The profile.")
    private String name;

    @Option(
        names = {"-b", "--bootstrap-server", "--bootstrap"},
        paramLabel = "HOST:PORT",
        description = "Comma-separated broker addresses.")
    private String bootstrap;

    @Option(
        names = "--command-config",
        paramLabel = "FILE",
        description = "Copy the configs of this client properties file.")
    private Path file;

    @Option(names = "--ca", paramLabel = "FILE", description = "Trust the CA in this PEM file.")
    private Path ca;

    @Option(
        names = "--user",
        paramLabel = "NAME",
        description =
            "Log in as this user, over TLS unless security.protocol is SASL_PLAINTEXT. The password"
                + " is prompted for, or read from standard input.")
    private String user;

    @Option(
        names = "--mechanism",
        paramLabel = "NAME",
        description =
            "SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN, for --user (default: the profile's, or SCRAM-SHA-512).")
    private String mechanism;

    @Option(names = "--registry", paramLabel = "URL", description = "The schema registry.")
    private String registry;

    @Option(
        names = "--registry-user",
        paramLabel = "NAME",
        description = "Log in to the registry as this user. The password is read as for --user.")
    private String registryUser;

    @Mixin private PasswordOptions password;

    @Option(
        names = "--client",
        paramLabel = "NAME=VALUE",
        description = "Set any other client config. Repeatable.")
    private Map<String, String> set = new LinkedHashMap<>();

    @Option(names = "--unset", paramLabel = "NAME", description = "Remove a config. Repeatable.")
    private List<String> unset = new ArrayList<>();

    @Mixin private OutputOptions format;

    SetProfile(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      if (user != null && registryUser != null) {
        throw CommandException.usage(
            "--user and --registry-user each need a password; set them in two commands");
      } else if (user == null && mechanism != null) {
        throw CommandException.usage("--mechanism needs --user");
      } else if (user == null && registryUser == null && password.isGiven()) {
        throw CommandException.usage("a password needs --user or --registry-user");
      }
      Profiles profiles = profiles();
      Path target = profiles.file(name);
      boolean isNew = !profiles.names().contains(name);
      Map<String, String> configs = new HashMap<>(isNew ? Map.of() : profiles.read(name));
      for (String config : unset) {
        if (configs.remove(config) == null) {
          throw CommandException.usage("the profile %s has no config %s".formatted(name, config));
        }
      }
      change(configs);
      if (!configs.containsKey(SERVERS)) {
        throw CommandException.usage("a profile needs an address; add --bootstrap-server");
      }
      profiles.write(name, configs);
      format
          .open(streams)
          .result(
              Row.of("profile")
                  .with("name", name)
                  .with("file", target.toString())
                  .with("status", isNew ? "created" : "changed"),
              "%s the profile %s in %s".formatted(isNew ? "Created" : "Changed", name, target));
      return ExitCode.OK;
    }

    private void change(Map<String, String> configs) {
      if (file != null) {
        copy(ClientPropertiesFile.read(file), configs);
      }
      copy(ClientConfigs.ofOptions(set), configs);
      if (bootstrap != null) {
        configs.put(SERVERS, bootstrap);
      }
      if (registry != null) {
        configs.put(REGISTRY, registry);
      }
      if (registryUser != null) {
        configs.put(
            "basic.auth.user.info", registryUser + ":" + password.read(streams, registryUser));
      }
      if (user != null) {
        logIn(configs);
      }
      if (ca != null) {
        configs.put("ssl.truststore.type", "PEM");
        configs.put("ssl.truststore.location", ca.toString());
        configs.remove("ssl.truststore.password");
        configs.put(PROTOCOL, usesSasl(configs) ? "SASL_SSL" : "SSL");
      }
      // The profile is used from any working directory.
      configs.replaceAll((config, value) ->
          config.endsWith("store.location")
              ? Path.of(value.strip()).toAbsolutePath().toString()
              : value);
    }

    private void copy(ClientConfigs given, Map<String, String> configs) {
      configs.putAll(given.values());
      for (String warning : given.warnings(ClientConfigs.ofOptions(configs).namesPlugin())) {
        streams.err().println("tidelog profiles set: " + Escape.of(warning));
      }
    }

    private void logIn(Map<String, String> configs) {
      String chosen =
          mechanism != null ? mechanism : configs.getOrDefault("sasl.mechanism", "SCRAM-SHA-512");
      if (!List.of("SCRAM-SHA-512", "SCRAM-SHA-256", "PLAIN").contains(chosen)) {
        throw CommandException.usage(
            "--mechanism is \"%s\", expected SCRAM-SHA-512, SCRAM-SHA-256 or PLAIN"
                .formatted(chosen));
      }
      configs.put("sasl.mechanism", chosen);
      configs.put("sasl.jaas.config", BrokerAdmin.jaas(chosen, user, password.read(streams, user)));
      if (!usesSasl(configs)) {
        configs.put(PROTOCOL, "SASL_SSL");
      }
    }

    private static boolean usesSasl(Map<String, String> configs) {
      return configs.getOrDefault(PROTOCOL, "").regionMatches(true, 0, "SASL", 0, 4);
    }
  }

  @Command(
      name = "list",
      description = {"Print the profiles.", ""},
      footer = {"", "Example:", "  tidelog profiles list --json"})
  static final class ListProfiles implements Callable<Integer> {
    private final Streams streams;
    @Mixin private OutputOptions format;

    ListProfiles(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      Profiles profiles = profiles();
      List<Row> rows = new ArrayList<>();
      for (String name : profiles.names()) {
        Map<String, String> configs = profiles.read(name);
        rows.add(
            Row.of("profile")
                .with("name", name)
                .with("address", shown(SERVERS, configs.get(SERVERS)))
                .with("protocol", configs.getOrDefault(PROTOCOL, "PLAINTEXT"))
                .with("registry", shown(REGISTRY, configs.get(REGISTRY))));
      }
      Output out = format.open(streams);
      out.table(rows);
      out.noteIfEmpty(rows, "There is no profile. `tidelog profiles set` creates one.");
      return ExitCode.OK;
    }
  }

  @Command(
      name = "describe",
      description = {"Print the configs of a profile, without its secrets.", ""},
      footer = {"", "Example:", "  tidelog profiles describe prod"})
  static final class Describe implements Callable<Integer> {
    private final Streams streams;

    @Parameters(paramLabel = "NAME", description = "The profile.")
    private String name;

    @Mixin private OutputOptions format;

    Describe(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      List<Row> rows = new ArrayList<>();
      new TreeMap<>(profiles().read(name))
          .forEach((config, value) ->
              rows.add(Row.of("config").with("name", config).with("value", shown(config, value))));
      format.open(streams).table(rows);
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description = {"Delete a profile.", ""},
      footer = {"", "Example:", "  tidelog profiles delete dev"})
  static final class Delete implements Callable<Integer> {
    private final Streams streams;

    @Parameters(paramLabel = "NAME", description = "The profile.")
    private String name;

    @Mixin private OutputOptions format;

    Delete(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      profiles().delete(name);
      format
          .open(streams)
          .result(
              Row.of("profile").with("name", name).with("status", "deleted"),
              "Deleted the profile " + name);
      return ExitCode.OK;
    }
  }
}
