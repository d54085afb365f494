package io.tidelog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class ConsumeLostTailTest {
  @TempDir Path data;
  @TempDir Path quarantine;

  @Test
  void exit_at_end_fails_and_names_the_offsets_that_were_given_up_at_the_end() throws Exception {
    Path segment = data.resolve("t-0/00000000000000000000.log");
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      for (String line : new String[] {"a", "b"}) {
        CommandRun.withInput(
            line.getBytes(StandardCharsets.UTF_8), "produce", "t", bootstrap(broker));
      }
    }
    byte[] twoBatches = Files.readAllBytes(segment);
    Files.write(segment, Arrays.copyOf(twoBatches, twoBatches.length / 2));
    CommandRun.of("repair", data.toString(), "--apply", "--quarantine", quarantine.toString());

    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      CommandRun run =
          CommandRun.of("consume", "t", "--exit-at-end", "--timeout=5", bootstrap(broker));

      assertThat(run.out()).isEqualTo("a\n");
      assertThat(run.err()).contains("no records for offsets 1 to 1 of t-0");
      assertThat(run.exitCode()).isEqualTo(ExitCode.FAILED);
    }
  }

  private static String bootstrap(Broker broker) {
    return "--bootstrap=127.0.0.1:" + broker.port();
  }
}
