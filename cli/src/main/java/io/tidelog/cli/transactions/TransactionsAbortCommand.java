package io.tidelog.cli.transactions;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AbortTransactionSpec;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog transactions abort}. */
@Command(
    name = "abort",
    description = {
      "Abort an open or hanging transaction.",
      "",
      "The coordinator aborts a transaction that it tracks in all its partitions, and fences the producer. A hanging transaction gets an abort marker in the given partition. Without --execute it only prints the plan.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog transactions abort --transactional-id payments",
      "  tidelog transactions abort --topic orders --partition 0 --start-offset 42 --execute"
    })
final class TransactionsAbortCommand implements Callable<Integer> {
  private final Streams streams;

  @Option(
      names = "--transactional-id",
      paramLabel = "ID",
      description = "Abort the open transaction of this transactional id.")
  private String transactionalId;

  @Option(names = "--topic", paramLabel = "NAME", description = "A topic of the transaction.")
  private String topic;

  @Option(names = "--partition", paramLabel = "N", description = "The partition of that topic.")
  private Integer partition;

  @Option(
      names = "--start-offset",
      paramLabel = "OFFSET",
      description = "The transaction's first offset in that partition.")
  private Long startOffset;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  TransactionsAbortCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    long given = Stream.<Object>of(topic, partition, startOffset).filter(Objects::nonNull).count();
    if (given != (transactionalId == null ? 3 : 0)) {
      throw CommandException.usage(
          "expected either --transactional-id, or --topic, --partition and --start-offset");
    }
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      if (transactionalId == null) {
        abortAtOffset(admin);
      } else {
        fence(admin, transactionalId, describe(admin));
      }
    }
    return ExitCode.OK;
  }

  private TransactionDescription describe(BrokerAdmin admin) {
    return admin
        .awaitUnless(
            TransactionalIdNotFoundException.class,
            "transactional id " + transactionalId + " could not be described",
            admin
                .admin()
                .describeTransactions(List.of(transactionalId))
                .description(transactionalId))
        .orElseThrow(() ->
            CommandException.failed(
                "transactional id %s does not exist; `tidelog transactions list` prints the ids"
                    .formatted(transactionalId)));
  }

  private void abortAtOffset(BrokerAdmin admin) {
    Transactions transactions = new Transactions(admin, broker);
    Transactions.Open open = transactions.at(topic, partition, startOffset);
    Map<String, TransactionDescription> known =
        transactions.known(Set.of(open.producer().producerId()));
    if (transactions.hanging(List.of(open), known).isEmpty()) {
      // A marker in one partition alone would let the producer commit the others.
      String id =
          Transactions.trackedBy(open, known)
              .orElseThrow(() -> Transactions.notOpen(open.partition(), startOffset));
      fence(admin, id, known.get(id));
    } else {
      writeMarker(admin, open);
    }
  }

  private void fence(BrokerAdmin admin, String id, TransactionDescription transaction) {
    if (transaction.state() != TransactionState.ONGOING) {
      throw CommandException.failed(
          "the transaction of %s is in state %s, expected Ongoing"
              .formatted(id, transaction.state()));
    }
    execute.report(
        format.open(streams),
        Map.of(id, Transactions.row(id, transaction)),
        step ->
            admin.await(
                "the transaction of " + id + " could not be aborted",
                admin.admin().forceTerminateTransaction(id).result()),
        "abort this transaction and fence its producer");
  }

  private void writeMarker(BrokerAdmin admin, Transactions.Open open) {
    ProducerState producer = open.producer();
    AbortTransactionSpec marker =
        new AbortTransactionSpec(
            open.partition(),
            producer.producerId(),
            (short) producer.producerEpoch(),
            open.coordinatorEpoch());
    execute.report(
        format.open(streams),
        Map.of(marker, Transactions.hangingRow(open)),
        step ->
            admin.await(
                "the transaction in " + open.partition() + " could not be aborted",
                admin.admin().abortTransaction(marker).all()),
        "abort this hanging transaction");
  }
}
