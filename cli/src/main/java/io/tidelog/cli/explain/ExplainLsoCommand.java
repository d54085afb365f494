package io.tidelog.cli.explain;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.IsolationLevel;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog explain lso}. */
@Command(
    name = "lso",
    description = {
      "Show the open transactions that hold back the last stable offset.",
      "",
      "Consumers with isolation.level=read_committed do not read past that offset. The output says how to end each transaction.",
      "",
      "A topic's name stands for all its partitions.",
      ""
    },
    footer = {"", "Examples:", "  tidelog explain lso orders-0", "  tidelog explain lso orders"})
public final class ExplainLsoCommand implements Callable<Integer> {
  private static final String ABORT_TOOL = "tidelog transactions abort";

  private final Disk disk;
  private final Streams streams;

  @Mixin private Where where;
  @Mixin private Presentation presentation;

  public ExplainLsoCommand(Disk disk, Streams streams) {
    this.disk = disk;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return Reading.exitCodeOf(() -> {
      Rows rows =
          presentation.isForReading(streams) ? this::print : presentation.quotedRows(streams);
      if (where.isDirectory()) {
        explainDirectory(rows);
      } else {
        explainRunning(rows);
      }
      return ExitCode.OK;
    });
  }

  private void print(Row row) {
    PrintStream out = streams.out();
    Map<String, Object> fields = row.fields();
    if (fields.containsKey("partition")) {
      out.println(
          "%s: last stable offset %s, log end offset %s"
              .formatted(
                  fields.get("partition"),
                  fields.get("lastStableOffset"),
                  fields.get("endOffset")));
      Paragraph.print(out, fields.get("why").toString());
      return;
    }
    out.println();
    out.println("Open transaction at offset " + fields.get("firstOffset"));
    if (fields.containsKey("transactionalId")) {
      Presentation.labelled(out, "Transaction", fields.get("transactionalId"));
    }
    Presentation.labelled(
        out,
        "Producer",
        "id %s, epoch %s".formatted(fields.get("producerId"), fields.get("producerEpoch")));
    Presentation.labelled(out, "Open since", fields.getOrDefault("since", "unknown"));
    Presentation.labelled(out, "Last write", fields.get("lastTimestamp"));
    // The command stays on one line so that it can be copied.
    String toEnd = fields.get("toEnd").toString();
    int command = toEnd.indexOf(ABORT_TOOL);
    Paragraph.print(out, "  ", toEnd.substring(0, command).strip());
    out.println("    " + toEnd.substring(command));
  }

  private void explainDirectory(Rows rows) throws IOException {
    Set<TopicPartition> all =
        disk.isDirectory(where.dataDirectory())
            ? PartitionFolder.live(disk, where.dataDirectory()).keySet()
            : Set.of();
    for (TopicPartition partition :
        where.partitions(
            topic -> all.stream().filter(each -> each.topic().equals(topic)).sorted().toList())) {
      explain(where.files(disk, partition), rows);
    }
  }

  private static void explain(ReadOnlyPartition log, Rows rows) throws IOException {
    long stable = log.endOffset();
    List<Row> open = new ArrayList<>();
    for (var producer : log.openTransactions()) {
      long first = producer.transactionStart().getAsLong();
      stable = open.isEmpty() ? first : stable;
      Row row =
          Row.of("open")
              .with("producerId", producer.producerId())
              .with("producerEpoch", producer.epoch())
              .with("firstOffset", first);
      Lookup.headerAt(log, first)
          .filter(batch -> batch.baseTimestamp() >= 0)
          .ifPresent(batch -> row.with("since", Instant.ofEpochMilli(batch.baseTimestamp())));
      open.add(
          row.with("lastTimestamp", Instant.ofEpochMilli(producer.lastTimestampMs()))
              .with("coordinatorEpoch", producer.coordinatorEpoch())
              .with(
                  "toEnd",
                  "While a broker runs, the producer ends it, or the coordinator aborts it after"
                      + " transaction.timeout.ms. If it hangs, run: "
                      + abort("HOST:PORT", log.name(), first)));
    }
    rows.row(logRow(log.name(), stable, log.endOffset()));
    open.forEach(rows::row);
  }

  private static Row logRow(TopicPartition partition, long stable, long end) {
    return Row.of("log")
        .with("partition", partition.toString())
        .with("lastStableOffset", stable)
        .with("endOffset", end)
        .with(
            "why",
            stable < end
                ? "The transaction that starts at offset %d is open; read_committed consumers stop there."
                    .formatted(stable)
                : "No transaction is open; all records are stable.");
  }

  private static String abort(String bootstrap, TopicPartition partition, long startOffset) {
    return "%s --bootstrap-server %s --topic %s --partition %d --start-offset %d --execute"
        .formatted(ABORT_TOOL, bootstrap, partition.topic(), partition.partition(), startOffset);
  }

  private void explainRunning(Rows rows) {
    try (BrokerAdmin admin = BrokerAdmin.open(where.broker())) {
      RunningBroker broker = new RunningBroker(admin, where.broker());
      for (TopicPartition partition : where.partitions(broker::partitionsOf)) {
        rows.row(
            logRow(
                partition,
                broker.latest(partition, IsolationLevel.READ_COMMITTED),
                broker.latest(partition, IsolationLevel.READ_UNCOMMITTED)));
        for (ProducerState producer : broker.openTransactions(partition)) {
          rows.row(runningRow(broker, partition, producer));
        }
      }
    }
  }

  private Row runningRow(RunningBroker broker, TopicPartition partition, ProducerState producer) {
    Optional<String> id = broker.transactionalId(producer.producerId());
    Row row = Row.of("open");
    id.ifPresent(known -> row.with("transactionalId", known));
    long firstOffset = producer.currentTransactionStartOffset().getAsLong();
    row.with("producerId", producer.producerId())
        .with("producerEpoch", producer.producerEpoch())
        .with("firstOffset", firstOffset)
        .with("lastTimestamp", Instant.ofEpochMilli(producer.lastTimestamp()))
        .with("coordinatorEpoch", producer.coordinatorEpoch().orElse(-1));
    String abort = abort(where.broker().bootstrap(), partition, firstOffset);
    Optional<TransactionDescription> ongoing =
        id.map(broker::transaction)
            .filter(found -> found.state() == TransactionState.ONGOING)
            .filter(found -> found.transactionStartTimeMs().isPresent());
    if (ongoing.isEmpty()) {
      return row.with(
          "toEnd",
          "Hanging transaction: no coordinator tracks it, so it will not time out. If the application had committed it, use `tidelog transactions commit`. To abort it, run: "
              + abort);
    }
    long sinceMs = ongoing.get().transactionStartTimeMs().getAsLong();
    Instant timeout = Instant.ofEpochMilli(sinceMs + ongoing.get().transactionTimeoutMs());
    return row.with("since", Instant.ofEpochMilli(sinceMs))
        .with("timeoutAt", timeout)
        .with(
            "toEnd",
            "The producer ends it, or the coordinator aborts it shortly after %s. To abort it now, run: %s"
                .formatted(timeout, abort));
  }
}
