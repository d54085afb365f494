package io.tidelog.cli.explain;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Which partition, and where it is: options of the commands that explain one. */
final class Where {

  @Parameters(index = "0", paramLabel = "TOPIC-N", description = "The partition, such as orders-0.")
  private String partitionName;

  @Option(
      names = "--dir",
      paramLabel = "DATA",
      description = "Read this data directory instead of asking a broker.")
  private Path dataDirectory;

  @Mixin private BrokerOptions broker;

  private final Map<Path, LeftJournal> journals = new HashMap<>();

  boolean isDirectory() {
    return dataDirectory != null;
  }

  Path dataDirectory() {
    return dataDirectory;
  }

  BrokerOptions broker() {
    return broker;
  }

  private Optional<TopicPartition> parsed() {
    return PartitionFolder.parse(partitionName)
        .filter(folder -> folder.state() == PartitionFolder.State.LIVE)
        .map(PartitionFolder::partition);
  }

  TopicPartition partition() {
    String example = partitionName.matches("[\\w.-]{1,249}") ? partitionName : "orders";
    return parsed()
        .orElseThrow(() ->
            CommandException.usage(
                "\"%s\" is not a partition name, expected TOPIC-N such as %s-0"
                    .formatted(partitionName, example)));
  }

  /**
   * The named partition, or all partitions of the named topic. If a name is both, the partition.
   *
   * @param partitionsOf the existing partitions of a topic
   */
  List<TopicPartition> partitions(Function<String, List<TopicPartition>> partitionsOf) {
    if (parsed().filter(one -> partitionsOf.apply(one.topic()).contains(one)).isPresent()) {
      return List.of(partition());
    }
    List<TopicPartition> all = partitionsOf.apply(partitionName);
    if (all.isEmpty() && parsed().isEmpty()) {
      throw CommandException.usage(
          "\"%s\" is neither a topic nor a partition here".formatted(partitionName));
    }
    return all.isEmpty() ? List.of(partition()) : all;
  }

  /**
   * The partition's files.
   *
   * @throws CommandException if they are not there, or not on this machine
   */
  ReadOnlyPartition files(Disk disk) throws IOException {
    return files(disk, partition());
  }

  ReadOnlyPartition files(Disk disk, TopicPartition partition) throws IOException {
    Path directory = isDirectory() ? dataDirectory : directoryOfBroker(disk, partition);
    if (!journals.containsKey(directory)) {
      journals.put(directory, LeftJournal.in(disk, directory));
    }
    journals.get(directory).requireNothingMissing(partition);
    try {
      return ReadOnlyPartition.find(disk, directory, partition);
    } catch (NoSuchFileException missing) {
      throw CommandException.unreachable(
          missing.getFile()
              + ": "
              + missing.getReason()
              + "; --dir must be the directory that contains the partition directories");
    }
  }

  /** Two containers can have the same cluster id and the same paths. */
  private static boolean hasOtherTopic(
      BrokerAdmin admin, Disk disk, Path directory, TopicPartition partition) throws IOException {
    String topic = partition.topic();
    String id =
        admin
            .await(
                "the topic could not be described",
                admin.admin().describeTopics(List.of(topic)).allTopicNames())
            .get(topic)
            .topicId()
            .toString();
    return new PartitionMetadata(disk, directory.resolve(partition.toString()))
        .read()
        .filter(local -> !local.toString().equals(id))
        .isPresent();
  }

  private Path directoryOfBroker(Disk disk, TopicPartition partition) throws IOException {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      RunningBroker running = new RunningBroker(admin, broker);
      String clusterId = running.clusterId();
      Path directory = running.directoryOf(partition);
      Optional<MetaProperties> owner =
          disk.isDirectory(directory) ? MetaProperties.read(disk, directory) : Optional.empty();
      if (owner.isEmpty()
          || !owner.get().clusterId().equals(clusterId)
          || hasOtherTopic(admin, disk, directory, partition)) {
        throw CommandException.unreachable(
            "the broker at %s stores %s in %s, which is not on this machine; run the command on the broker's machine"
                .formatted(broker.bootstrap(), partition, directory));
      }
      return directory;
    }
  }
}
