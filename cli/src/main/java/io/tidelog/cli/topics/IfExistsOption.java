package io.tidelog.cli.topics;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.Output;
import java.util.List;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import picocli.CommandLine.Option;

/** The {@code --if-exists} option, for scripts that run more than once. */
final class IfExistsOption {
  @Option(names = "--if-exists", description = "Skip a topic that does not exist, and succeed.")
  private boolean isSet;

  /** Whether the option is set and the topic does not exist. Prints a note if so. */
  boolean skips(BrokerAdmin admin, String topic, Output output) {
    return isSet
        && skips(
            admin,
            topic,
            output,
            topic + " could not be described",
            admin.admin().describeTopics(List.of(topic)).allTopicNames());
  }

  /** Decides by the response to a request, and so waits for it if the option is set. */
  boolean skips(
      BrokerAdmin admin, String topic, Output output, String what, KafkaFuture<?> response) {
    return isSet
        && admin
            .awaitUnless(
                UnknownTopicOrPartitionException.class, what, response.thenApply(done -> true))
            .isEmpty()
        && skipsMissing(topic, output);
  }

  /** Whether a topic that is known not to exist is skipped. Prints a note if so. */
  boolean skipsMissing(String topic, Output output) {
    if (isSet) {
      output.note("Skipped %s, which does not exist.".formatted(topic));
    }
    return isSet;
  }
}
