package io.tidelog.cli.transactions;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.TransactionResult;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest;
import org.apache.kafka.common.requests.WriteTxnMarkersRequest.TxnMarkerEntry;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog transactions commit}. */
@Command(
    name = "commit",
    description = {
      "Commit a hanging transaction in one partition.",
      "",
      "Use it if the transaction has lost its marker, no coordinator knows the outcome, and the application had committed it. Its records in the partition become visible to read_committed consumers. Without --execute it only prints the plan.",
      ""
    },
    footer = {
      "",
      "Example:",
      "  tidelog transactions commit --topic orders --partition 0 --start-offset 42 --execute"
    })
final class TransactionsCommitCommand implements Callable<Integer> {
  private final Streams streams;

  @Option(
      names = "--topic",
      required = true,
      paramLabel = "NAME",
      description = "A topic of the transaction.")
  private String topic;

  @Option(
      names = "--partition",
      required = true,
      paramLabel = "N",
      description = "The partition of that topic.")
  private int partition;

  @Option(
      names = "--start-offset",
      required = true,
      paramLabel = "OFFSET",
      description = "The transaction's first offset in that partition.")
  private long startOffset;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  TransactionsCommitCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Transactions transactions = new Transactions(admin, broker);
      Transactions.Open open = transactions.at(topic, partition, startOffset);
      Map<String, TransactionDescription> known =
          transactions.known(Set.of(open.producer().producerId()));
      if (transactions.hanging(List.of(open), known).isEmpty()) {
        throw Transactions.trackedBy(open, known)
            .map(id ->
                CommandException.failed(
                    "this transaction of %s is not hanging; only its producer can commit it"
                        .formatted(id)))
            .orElse(Transactions.notOpen(open.partition(), startOffset));
      }
      execute.report(
          format.open(streams),
          Map.of(open, Transactions.hangingRow(open)),
          step -> writeMarker(open),
          "commit this hanging transaction");
    }
    return ExitCode.OK;
  }

  /** Kafka's admin client can only abort. */
  private void writeMarker(Transactions.Open open) {
    TxnMarkerEntry marker =
        new TxnMarkerEntry(
            open.producer().producerId(),
            (short) open.producer().producerEpoch(),
            open.coordinatorEpoch(),
            TransactionResult.COMMIT,
            List.of(open.partition()),
            (short) 0);
    String what = "the transaction in " + open.partition() + " could not be committed";
    try (ClusterSurvey cluster = ClusterSurvey.open(broker)) {
      Facts facts = cluster.facts();
      Facts.Broker leader =
          facts.partitions().stream()
              .filter(one -> one.topic().equals(topic) && one.index() == partition)
              .flatMap(one -> facts.brokers().stream().filter(each -> each.id() == one.leader()))
              .findFirst()
              .orElseThrow(() -> CommandException.failed(what + ": the partition has no leader"));
      cluster
          .send(leader, new WriteTxnMarkersRequest.Builder(List.of(marker)))
          .thenAccept(response -> response.errorCounts().keySet().forEach(Errors::maybeThrow))
          .join();
    } catch (CompletionException e) {
      throw broker.failure(what, Errors.maybeUnwrapException(e));
    }
  }
}
