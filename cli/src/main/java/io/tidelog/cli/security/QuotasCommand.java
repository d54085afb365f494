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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog quotas}. */
@Command(
    name = "quotas",
    synopsisSubcommandLabel = "COMMAND",
    description = {"List, set or delete client quotas.", ""},
    footer = {"", "Example:", "  tidelog quotas set --user alice producer_byte_rate=1048576"})
public final class QuotasCommand {
  private static final List<String> OF_CLIENTS =
      List.of(
          "producer_byte_rate",
          "consumer_byte_rate",
          "request_percentage",
          "controller_mutation_rate");
  private static final List<String> OF_ADDRESSES = List.of("connection_creation_rate");

  private QuotasCommand() {}

  /** The command with its subcommands. */
  public static CommandLine commandLine(Streams streams) {
    return new CommandLine(new QuotasCommand())
        .addSubcommand(new ListQuotas(streams))
        .addSubcommand(new SetQuotas(streams))
        .addSubcommand(new Delete(streams));
  }

  private static Map<ClientQuotaEntity, Map<String, Double>> all(BrokerAdmin admin) {
    return admin.await(
        "quotas could not be listed",
        admin.admin().describeClientQuotas(ClientQuotaFilter.all()).entities());
  }

  private static void alter(
      BrokerAdmin admin,
      String what,
      ClientQuotaEntity entity,
      List<ClientQuotaAlteration.Op> ops) {
    admin.await(
        what,
        admin.admin().alterClientQuotas(List.of(new ClientQuotaAlteration(entity, ops))).all());
  }

  private static void requireKnown(ClientQuotaEntity entity, String name) {
    List<String> known =
        entity.entries().containsKey(ClientQuotaEntity.IP) ? OF_ADDRESSES : OF_CLIENTS;
    if (!known.contains(name)) {
      throw CommandException.usage(
          "the quota is \"%s\", expected %s"
              .formatted(Escape.of(name), String.join(" or ", known)));
    }
  }

  private static List<Row> rows(ClientQuotaEntity entity, Map<String, Double> quotas) {
    List<Row> rows = new ArrayList<>();
    new TreeMap<>(quotas)
        .forEach((name, value) -> {
          Row row = Row.of("quota");
          addName(row, "user", entity, ClientQuotaEntity.USER);
          addName(row, "clientId", entity, ClientQuotaEntity.CLIENT_ID);
          addName(row, "ip", entity, ClientQuotaEntity.IP);
          rows.add(row.with("name", name).with("value", number(value)));
        });
    return rows;
  }

  private static void addName(Row row, String field, ClientQuotaEntity entity, String type) {
    if (entity.entries().containsKey(type)) {
      row.with(field, Objects.requireNonNullElse(entity.entries().get(type), "<default>"));
    }
  }

  /** A whole number prints without an exponent. */
  private static Number number(double value) {
    if (value == Math.rint(value) && value < 0x1p63) {
      return (long) value;
    }
    return value;
  }

  @Command(
      name = "list",
      description = {
        "Print the quotas that are set, or those of one user, client id or address.",
        ""
      },
      footer = {"", "Example:", "  tidelog quotas list --user alice"})
  static final class ListQuotas implements Callable<Integer> {
    private final Streams streams;
    @Mixin private QuotaEntityOptions entity;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    ListQuotas(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      Map<String, String> wanted = entity.entries();
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        List<Row> rows =
            all(admin).entrySet().stream()
                .filter(found -> found.getKey().entries().entrySet().containsAll(wanted.entrySet()))
                .flatMap(found -> rows(found.getKey(), found.getValue()).stream())
                .sorted(Comparator.comparing(row -> row.fields().toString()))
                .toList();
        Output out = format.open(streams);
        out.table(rows);
        out.noteIfEmpty(rows, "No quota matches.");
      }
      return ExitCode.OK;
    }
  }

  @Command(
      name = "set",
      description = {
        "Set quotas. They take effect at once.",
        "",
        "  producer_byte_rate        produced bytes per second",
        "  consumer_byte_rate        fetched bytes per second",
        "  request_percentage        percent of one thread's time",
        "  controller_mutation_rate  created or deleted partitions per second",
        "  connection_creation_rate  new connections per second, only for an IP address",
        ""
      },
      footer = {
        "",
        "Examples:",
        "  tidelog quotas set --user alice producer_byte_rate=1048576",
        "  tidelog quotas set --default-ip connection_creation_rate=100"
      })
  static final class SetQuotas implements Callable<Integer> {
    private final Streams streams;

    @Parameters(paramLabel = "NAME=VALUE", arity = "1..*", description = "A quota and its value.")
    private List<String> assignments;

    @Mixin private QuotaEntityOptions entity;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    SetQuotas(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      ClientQuotaEntity target = entity.entity();
      Map<String, Double> quotas = new TreeMap<>();
      for (String assignment : assignments) {
        String[] pair = assignment.split("=", 2);
        requireKnown(target, pair[0]);
        if (pair.length < 2 || !pair[1].matches("(?=.*[1-9])[0-9]{1,19}(\\.[0-9]+)?")) {
          throw CommandException.usage(
              "\"%s\" is invalid, expected a number above 0 without a unit, such as %s=1000"
                  .formatted(Escape.of(assignment), pair[0]));
        }
        quotas.put(pair[0], Double.valueOf(pair[1]));
      }
      List<ClientQuotaAlteration.Op> ops = new ArrayList<>();
      quotas.forEach((name, value) -> ops.add(new ClientQuotaAlteration.Op(name, value)));
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        alter(admin, "the quotas could not be set", target, ops);
      }
      format.open(streams).table(rows(target, quotas));
      return ExitCode.OK;
    }
  }

  @Command(
      name = "delete",
      description = {"Delete quotas of a user, client id or address.", ""},
      footer = {
        "",
        "Example:",
        "  tidelog quotas delete --user alice producer_byte_rate --execute"
      })
  static final class Delete implements Callable<Integer> {
    private final Streams streams;

    @Parameters(
        paramLabel = "NAME",
        arity = "0..*",
        description = "The quotas to delete (default: all of them).")
    private List<String> names = new ArrayList<>();

    @Mixin private QuotaEntityOptions entity;
    @Mixin private ExecuteOption execute;
    @Mixin private OutputOptions format;
    @Mixin private BrokerOptions broker;

    Delete(Streams streams) {
      this.streams = streams;
    }

    @Override
    public Integer call() {
      ClientQuotaEntity target = entity.entity();
      names.forEach(name -> requireKnown(target, name));
      Map<String, Double> quotas = new TreeMap<>();
      try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
        quotas.putAll(all(admin).getOrDefault(target, Map.of()));
        if (!names.isEmpty()) {
          quotas.keySet().retainAll(names);
        }
        if (quotas.isEmpty()) {
          throw CommandException.failed("no quota matches; see `tidelog quotas list`");
        }
        if (execute.isSet()) {
          alter(
              admin,
              "the quotas could not be deleted",
              target,
              quotas.keySet().stream()
                  .map(name -> new ClientQuotaAlteration.Op(name, null))
                  .toList());
        }
      }
      Output out = format.open(streams);
      out.table(
          rows(target, quotas).stream().map(row -> row.with("status", execute.status())).toList());
      execute.noteDryRun(out, "delete these quotas");
      return ExitCode.OK;
    }
  }
}
