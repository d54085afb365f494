package io.tidelog.cli.topics;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog topics create}. */
@Command(
    name = "create",
    description = {"Create a topic and wait until it is ready.", ""},
    footer = {
      "",
      "Example:",
      "  tidelog topics create prices --partitions 3 --config cleanup.policy=compact"
    })
final class TopicsCreateCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(paramLabel = "NAME", description = "The topic.")
  private String name;

  @Option(
      names = "--partitions",
      paramLabel = "N",
      description = "The number of partitions (default: the broker's num.partitions).")
  private Integer partitions;

  @Option(
      names = "--replication-factor",
      paramLabel = "N",
      description =
          "The replicas per partition (default: the broker's default.replication.factor).")
  private Short replicationFactor;

  @Option(
      names = "--config",
      paramLabel = "NAME=VALUE",
      description = "A topic config, such as retention.ms=3600000. Repeatable.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  TopicsCreateCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      CreateTopicsResult result =
          admin
              .admin()
              .createTopics(
                  List.of(
                      new NewTopic(
                              name,
                              Optional.ofNullable(partitions),
                              Optional.ofNullable(replicationFactor))
                          .configs(settings)));
      String what = name + " could not be created";
      admin.await(what, result.all());
      // A user who may create a topic but not describe its configs gets no details in the response.
      Optional<Integer> created = admin.awaitIfAuthorized(what, result.numPartitions(name));
      Row row = Row.of("topic").with("name", name);
      if (created.isPresent()) {
        row.with("topicId", admin.await(what, result.topicId(name)).toString())
            .with("partitions", created.get())
            .with("replicationFactor", admin.await(what, result.replicationFactor(name)));
      }
      format
          .open(streams)
          .result(
              row.with("status", "created"),
              "Created " + name + created.map(count -> ", partitions: " + count).orElse(""));
    }
    return ExitCode.OK;
  }
}
