package io.tidelog.cli.topics;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.Durabilities;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.client.Quantities;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.TopicExistsException;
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
  private static final String TIMESTAMP_TYPE = "message.timestamp.type";
  private static final int MAX_POLLS = 5;
  private static final long POLL_MS = 200;
  private static final DescribeTopicsOptions BRIEFLY = new DescribeTopicsOptions().timeoutMs(2000);

  private final Streams streams;

  @Parameters(paramLabel = "NAME", description = "The topic.")
  private String name;

  @Option(
      names = {"-p", "--partitions"},
      paramLabel = "N",
      description = "The number of partitions (default: the broker's num.partitions).")
  private Integer partitions;

  @Option(
      names = {"-r", "--replication-factor"},
      paramLabel = "N",
      description =
          "The replicas per partition (default: the broker's default.replication.factor).")
  private Short replicationFactor;

  @Option(
      names = "--config",
      paramLabel = "NAME=VALUE",
      description = "A topic config, such as retention.ms=7d. Repeatable.")
  private Map<String, String> settings = new LinkedHashMap<>();

  @Option(
      names = "--like",
      paramLabel = "TOPIC",
      description =
          "Take the partition count, the replication factor and the configs from this topic, unless other options set them.")
  private String model;

  @Option(
      names = "--if-not-exists",
      description =
          "Succeed if the topic exists already. Its partitions and configs are not changed.")
  private boolean ifNotExists;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  TopicsCreateCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      NewTopic topic = model == null ? asGiven() : likeModel(admin);
      CreateTopicsResult result = admin.admin().createTopics(List.of(topic));
      String what = name + " could not be created";
      Row row = Row.of("topic").with("name", name);
      Output output = format.open(streams);
      if (ifNotExists
          && admin
              .awaitUnless(TopicExistsException.class, what, result.all().thenApply(done -> true))
              .isEmpty()) {
        output.result(row.with("status", "exists"), name + " exists already");
        return ExitCode.OK;
      }
      admin.await(what, result.all());
      new Durabilities(admin).warnIfOverridden(settings, output);
      if (!settings.containsKey(TIMESTAMP_TYPE)
          && "LogAppendTime".equals(topic.configs().get(TIMESTAMP_TYPE))) {
        output.note(
            "Like %s, the topic has LogAppendTime, so copied records get new timestamps. To keep theirs, run `tidelog configs set --topic %s %s=CreateTime` before you copy, and set it back afterwards."
                .formatted(model, name, TIMESTAMP_TYPE));
      }
      // A user who may create a topic but not describe its configs gets no details in the response.
      Optional<Integer> created = admin.awaitIfAuthorized(what, result.numPartitions(name));
      if (created.isEmpty()) {
        output.result(row.with("status", "created"), "Created " + name);
        return ExitCode.OK;
      }
      int replicas = admin.await(what, result.replicationFactor(name));
      boolean isCluster =
          admin
              .awaitUnless(ApiException.class, what, admin.admin().describeCluster().nodes())
              .filter(brokers -> brokers.size() > 1)
              .isPresent();
      List<Row> placed = output.isJson() || output.isForReading() ? placed(admin) : List.of();
      output.result(
          row.with("topicId", admin.await(what, result.topicId(name)).toString())
              .with("partitions", created.get())
              .with("replicationFactor", replicas)
              .with("status", "created")
              .with("assignments", placed),
          "Created %s, partitions: %d".formatted(name, created.get())
              + (isCluster || output.isForReading() ? ", replication factor: " + replicas : ""));
      if (output.isForReading()) {
        output.table(placed);
      }
      if (isCluster && replicas == 1 && topic.replicationFactor() < 0) {
        output.note(
            "The topic has one replica, so each partition is offline while its broker is down. Set default.replication.factor on the controllers, or use --replication-factor.");
      }
    }
    return ExitCode.OK;
  }

  private NewTopic asGiven() {
    return new NewTopic(
            name, Optional.ofNullable(partitions), Optional.ofNullable(replicationFactor))
        .configs(Quantities.inConfigs(settings));
  }

  private NewTopic likeModel(BrokerAdmin admin) {
    var modelPartitions = new Partitions(admin).describe(model).partitions();
    // A partition that is being moved has more replicas for a while.
    int replicas = modelPartitions.stream().mapToInt(one -> one.replicas().size()).min().orElse(1);
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, model);
    Map<String, String> configs = new HashMap<>();
    for (ConfigEntry entry :
        admin
            .await(
                "the configs of " + model + " could not be read",
                admin.admin().describeConfigs(List.of(resource)).values().get(resource))
            .entries()) {
      if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
          && !entry.name().endsWith(".replication.throttled.replicas")) {
        configs.put(entry.name(), entry.value());
      }
    }
    configs.putAll(Quantities.inConfigs(settings));
    return new NewTopic(
            name,
            partitions == null ? modelPartitions.size() : partitions,
            replicationFactor == null ? (short) replicas : replicationFactor)
        .configs(configs);
  }

  /** Empty if it cannot be described. The topic exists by now, so that is no failure. */
  private List<Row> placed(BrokerAdmin admin) {
    for (int polls = 0; polls < MAX_POLLS; polls++) {
      // Another broker than the one that forwarded the request may not know the topic yet.
      Optional<TopicDescription> topic =
          admin.awaitUnless(
              ApiException.class,
              name + " could not be described",
              admin.admin().describeTopics(List.of(name), BRIEFLY).topicNameValues().get(name));
      if (topic.isPresent()) {
        return topic.get().partitions().stream()
            .map(info ->
                Row.under("partition")
                    .with("partition", info.partition())
                    .with("replicas", TopicsDescribeCommand.ids(info.replicas()))
                    .with("isr", TopicsDescribeCommand.ids(info.isr())))
            .toList();
      }
      LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
    }
    return List.of();
  }
}
