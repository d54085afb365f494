package io.tidelog.cli.cluster;

import io.tidelog.activity.ClientRow;
import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.text.Plural;
import io.tidelog.storage.text.Span;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog clients}. */
@Command(
    name = "clients",
    description = {
      "List the clients of all nodes, with what they wrote and read, and their last error.",
      "",
      "A client stays listed for 15 minutes after its last connection has closed. It needs Describe on the cluster.",
      ""
    },
    footer = {"", "Examples:", "  tidelog clients", "  tidelog clients --topic orders"})
public final class ClientsCommand implements Callable<Integer> {
  private final Streams streams;

  @Option(
      names = "--topic",
      paramLabel = "TOPIC",
      description = "Only the clients that have used this topic, or got an error for it.")
  private @Nullable String topic;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  public ClientsCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    BrokerCalls.Responses<ClientRow.Result> responses;
    try (BrokerAdmin admin = BrokerAdmin.open(broker);
        BrokerCalls calls = new BrokerCalls(broker, admin)) {
      if (topic != null) {
        new Partitions(admin).describe(topic);
      }
      responses = calls.ask(ClientRow.CALL, new ClientRow.Query(topic), results -> false);
    }
    if (!responses.results().isEmpty()) {
      print(
          ClientRow.merged(
              responses.results().values().stream()
                  .flatMap(one -> one.clients().stream())
                  .toList()));
    }
    if (!responses.lacking().isEmpty()) {
      throw CommandException.failed(
          "the clients of %s are not listed: Kafka and old releases cannot list them, you lack Describe on the cluster, or there was no response"
              .formatted(Plural.named("broker", responses.lacking())));
    }
    return ExitCode.OK;
  }

  private void print(List<ClientRow> clients) {
    Output output = format.open(streams);
    List<Row> rows = new ArrayList<>();
    List<Row> uses = new ArrayList<>();
    List<Row> errors = new ArrayList<>();
    for (ClientRow client : clients) {
      Row row =
          row("client", client)
              .with("library", client.library())
              .with("version", client.version())
              .with("connections", client.connections());
      rows.add(withAge(row, "idle", client.idleMs(), output));
      for (ClientRow.TopicUse use : client.topics()) {
        if (topic == null || topic.equals(use.topic())) {
          Row used = row("use", client).with("topic", use.topic());
          addFlow(used, "written", use.written(), output);
          addFlow(used, "read", use.read(), output);
          uses.add(used);
        }
      }
      if (client.lastError() != null) {
        Row error = row("error", client).with("lastError", client.lastError().describe());
        errors.add(withAge(error, "ago", client.lastError().agoMs(), output));
      }
    }
    output.table(rows);
    output.table(uses, "user");
    output.table(errors, "user");
    output.noteIfEmpty(rows, "No client has used the topic lately.");
  }

  private static Row row(String kind, ClientRow client) {
    return Row.of(kind)
        .with("clientId", client.caller().clientId())
        .with("user", client.user())
        .with("address", client.caller().host());
  }

  private static void addFlow(Row row, String name, ClientRow.@Nullable Flow flow, Output output) {
    if (flow != null) {
      withAge(row.with(name + "Bytes", flow.bytes()), name + "Ago", flow.agoMs(), output);
    }
  }

  private static Row withAge(Row row, String name, long ms, Output output) {
    return output.isForReading() ? row.with(name, Span.of(ms)) : row.with(name + "Ms", ms);
  }
}
