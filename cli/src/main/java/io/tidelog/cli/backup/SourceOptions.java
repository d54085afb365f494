package io.tidelog.cli.backup;

import io.tidelog.backup.client.Selection;
import io.tidelog.backup.client.Slice;
import io.tidelog.backup.client.SourceCluster;
import io.tidelog.backup.client.SourceException;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.write.ClientBackup;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.BrokerRequests;
import io.tidelog.cli.client.Quantities;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Names a running cluster, and what to copy of it. */
final class SourceOptions {
  @Option(
      names = "--topic",
      paramLabel = "PATTERN",
      description =
          "Copy only the topics whose whole name matches this regular expression, and _schemas. Repeatable.")
  private List<Pattern> topics = new ArrayList<>();

  @Option(
      names = "--exclude",
      paramLabel = "PATTERN",
      description = "Leave these topics out. Repeatable.")
  private List<Pattern> excluded = new ArrayList<>();

  @Option(
      names = "--throttle",
      paramLabel = "RATE",
      description = "The bytes per second to read at most, such as 50M.")
  private @Nullable String throttle;

  @Mixin private BrokerOptions broker;

  /** What a command does with the source. */
  interface Action {
    int run(SourceCluster cluster) throws IOException;
  }

  boolean isGiven() {
    return broker.isNamed() || !topics.isEmpty() || !excluded.isEmpty() || throttle != null;
  }

  Selection selection(Slice slice, Selection.Purpose purpose) {
    return new Selection(topics, excluded, slice, purpose);
  }

  OptionalLong bytesPerSecond() {
    return throttle == null
        ? OptionalLong.empty()
        : OptionalLong.of(sizeOf("--throttle", throttle));
  }

  static long sizeOf(String option, String text) {
    long bytes = Quantities.bytes(text.matches("\\d+") ? text + "b" : text).orElse(0);
    if (bytes <= 0) {
      throw CommandException.usage(option + " is \"" + text + "\", expected a size such as 50M");
    }
    return bytes;
  }

  int with(Action action) throws IOException {
    return with(broker, action);
  }

  /** Connects, and returns the action's exit code. */
  static int with(BrokerOptions broker, Action action) throws IOException {
    if (!broker.isNamed() || !broker.hasAddress()) {
      throw CommandException.usage("Name the source with --bootstrap-server or --profile.");
    }
    try (BrokerRequests requests = new BrokerRequests(broker, "tidelog-backup")) {
      return action.run(connect(broker, requests));
    } catch (SourceException e) {
      if (e.getCause() instanceof AuthenticationException) {
        throw broker.failure(e.getMessage(), e.getCause());
      } else if (e.getCause() instanceof UnsupportedVersionException) {
        throw CommandException.failed(e.getMessage() + " The source needs the APIs of Kafka 2.6.");
      } else if (e.getCause() instanceof CorruptRecordException) {
        throw CommandException.failed(
            e.getMessage()
                + " If the source is Tidelog, `tidelog health` names its corrupt or missing offsets, and `tidelog cluster give-up` accepts the loss.");
      }
      throw e.isRetriable()
          ? CommandException.unreachable(
              e.getMessage()
                  + " Repeat the command. If the source has a batch above a quarter of this heap, raise TIDELOG_HEAP.")
          : CommandException.failed(e.getMessage());
    }
  }

  private static SourceCluster connect(BrokerOptions broker, BrokerRequests requests)
      throws SourceException {
    try {
      return new SourceCluster(requests::send, requests.bootstrap(), broker.timeoutMs());
    } catch (SourceException e) {
      if (e.getCause() == null) {
        throw e;
      }
      throw broker.failure("the source could not be described", e.getCause());
    }
  }

  static ClientBackup.Listener listener(Output output, Progress progress) {
    return new ClientBackup.Listener() {
      private long announcedMebibytes;

      /** Thousands of partitions get a few dozen lines. */
      @Override
      public void copiesAgain(LogId id, long totalBytes) {
        long mebibytes = ClientNotes.mebibytes(totalBytes);
        if (10 * Math.abs(mebibytes - announcedMebibytes) > announcedMebibytes) {
          announcedMebibytes = mebibytes;
          progress.erase();
          output.note(
              "Copying %s again from its start, usually because the source has compacted it. So far such partitions add about %,d MiB."
                  .formatted(id, mebibytes));
          output.flush();
        }
      }

      @Override
      public void fetched(long bytes, long totalBytes) {
        progress.transferred("Copying", bytes, totalBytes);
      }

      @Override
      public void retries(String reason) {
        progress.erase();
        output.note(reason + " Retrying.");
        output.flush();
      }
    };
  }
}
