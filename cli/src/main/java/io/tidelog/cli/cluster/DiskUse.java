package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.terminal.CommandException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;

/**
 * The sizes of partitions and the free space of brokers.
 *
 * @param sizes the bytes of each partition's largest replica
 * @param freeBytes by broker; without the brokers that have not reported it
 */
record DiskUse(Map<TopicPartition, Long> sizes, Map<Integer, Long> freeBytes) {
  private static final int TIMEOUT_MS = 5000;

  /** By broker and path; without the brokers that did not respond. */
  static Map<Integer, Map<String, LogDirDescription>> directories(
      BrokerAdmin admin, Collection<Integer> brokers) {
    Map<Integer, Map<String, LogDirDescription>> found = new TreeMap<>();
    List<Integer> running =
        Reassignment.brokers(admin).stream()
            .map(broker -> broker.id())
            .filter(brokers::contains)
            .toList();
    admin
        .admin()
        .describeLogDirs(running, new DescribeLogDirsOptions().timeoutMs(TIMEOUT_MS))
        .descriptions()
        .forEach((broker, response) ->
            admin
                .awaitUnless(ApiException.class, "the sizes could not be read", response)
                .ifPresent(directories -> found.put(broker, directories)));
    return found;
  }

  static DiskUse of(Map<Integer, Map<String, LogDirDescription>> directories) {
    DiskUse use = new DiskUse(new HashMap<>(), new HashMap<>());
    directories.forEach((broker, byPath) -> use.add(broker, byPath.values()));
    return use;
  }

  private void add(int broker, Collection<LogDirDescription> directories) {
    for (LogDirDescription directory : directories) {
      directory.usableBytes().ifPresent(bytes -> freeBytes.merge(broker, bytes, Long::sum));
      directory.replicaInfos().forEach((id, replica) -> sizes.merge(id, replica.size(), Math::max));
    }
  }

  long sizeOf(TopicPartition partition) {
    return sizes.getOrDefault(partition, 0L);
  }

  /** Rejects moves that would leave a broker with more than fits on its disks. */
  void requireSpace(Map<TopicPartition, Move> moves) {
    Map<Integer, Long> growth = new TreeMap<>();
    moves.forEach((partition, move) -> {
      move.to().forEach(id -> growth.merge(id, sizeOf(partition), Long::sum));
      move.from().forEach(id -> growth.merge(id, -sizeOf(partition), Long::sum));
    });
    growth.forEach((broker, bytes) -> {
      if (bytes > freeBytes.getOrDefault(broker, Long.MAX_VALUE)) {
        throw CommandException.failed(
            "Broker %d would get %,d more bytes, but has %,d free. Add space or a broker first."
                .formatted(broker, bytes, freeBytes.get(broker)));
      }
    });
  }
}
