package io.tidelog.cli.schemas;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.registry.node.PooledSchemas;
import io.tidelog.registry.store.ClientLog;
import io.tidelog.registry.store.Level;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.registry.store.Subjects;
import io.tidelog.registry.store.Unsupported;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog schemas inspect}. */
@Command(
    name = "inspect",
    description = {
      "List what another registry has stored and Tidelog does not support. Changes nothing.",
      "",
      "It reads the registry's topic on any Kafka cluster, and exits with 1 if it finds something.",
      ""
    },
    footer = {"", "Example:", "  tidelog schemas inspect -b kafka:9092"})
final class SchemasInspectCommand implements Callable<Integer> {
  private final Streams streams;

  @Option(
      names = "--topic",
      paramLabel = "NAME",
      description = "The topic of the schemas (default: _schemas).")
  private String topic = "_schemas";

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  SchemasInspectCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Subjects all = read();
    Stream<Unsupported> skipped =
        all.unreadableOffsets().stream()
            .map(offset ->
                new Unsupported("(global)", "the record at offset " + offset, "it is skipped"));
    List<Row> rows =
        Stream.of(Unsupported.in(all).stream(), Unsupported.unparsableIn(all), skipped)
            .flatMap(findings -> findings)
            .map(found ->
                Row.of("unsupported")
                    .with("subject", found.subject())
                    .with("feature", found.feature())
                    .with("effect", found.effect()))
            .toList();
    Output output = format.open(streams);
    output.table(rows);
    output.noteIfEmpty(rows, "Tidelog supports everything in " + topic + ".");
    return rows.isEmpty() ? ExitCode.OK : ExitCode.FAILED;
  }

  private Subjects read() {
    Map<String, Object> client =
        broker.connect(Map.of(), given -> new HashMap<>(Utils.propsToMap(given)));
    try (ClientLog log = new ClientLog(client, topic)) {
      if (log.end().isEmpty()) {
        throw CommandException.failed("The topic " + topic + " does not exist.");
      }
      return new SchemaStore(log, PooledSchemas.alone(), Level.BACKWARD, System::nanoTime)
          .catchUp();
    } catch (IOException | KafkaException e) {
      throw CommandException.unreachable(
          "The topic " + topic + " cannot be read: " + e.getMessage());
    }
  }
}
