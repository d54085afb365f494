package io.tidelog.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.ClientQuotaRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.ApiMessage;

/**
 * The settings of tuning guides, scaled to the simulation's small records, and an operator who
 * changes dynamic configs during the faults. Nobody removes the replication throttles afterwards.
 */
final class Tuning {
  private final Simulation sim;
  private final Events events;

  Tuning(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
  }

  static Map<String, String> settings(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    return Map.of(
        "quota.window.num", "2", // The default burst could last for the whole run.
        "num.replica.fetchers", random.nextBoolean() ? "1" : "3",
        "replica.fetch.min.bytes", random.nextBoolean() ? "1" : "500",
        "replica.fetch.response.max.bytes", random.nextBoolean() ? "1000" : "100000",
        "max.incremental.fetch.session.cache.slots", random.nextInt(3) == 0 ? "1" : "1000");
  }

  void run() {
    if (!events.hasFaults) {
      sim.controller.write(List.of(quota().setRemove(true))); // The final reads must be quick.
      return;
    }
    History partition = sim.partitions.get(events.random.nextInt(sim.partitions.size()));
    switch (events.random.nextInt(4)) {
      case 0 -> throttle(partition);
      case 1 -> sim.controller.write(List.of(quota().setValue(events.random.nextInt(500, 5000))));
      case 2 ->
          sim.controller.write(
              List.of(ofBrokers("num.replica.fetchers", events.random.nextInt(1, 4))));
      default -> raiseEpoch(partition);
    }
    events.after(events.random.nextInt(100, 700), this::run);
  }

  private void throttle(History partition) {
    List<ApiMessage> records = new ArrayList<>();
    for (String side : List.of("leader", "follower")) {
      records.add(
          ofBrokers(side + ".replication.throttled.rate", events.random.nextInt(4000, 16_000)));
      records.add(
          new ConfigRecord()
              .setResourceType(ConfigResource.Type.TOPIC.id())
              .setResourceName(partition.topic.name())
              .setName(side + ".replication.throttled.replicas")
              .setValue("*"));
    }
    sim.controller.write(records);
  }

  /** As at the end of a reassignment that keeps the leader. */
  private void raiseEpoch(History partition) {
    int leader = sim.controller.state(partition).leader;
    if (leader >= 0) {
      events.count("new epoch of the same leader");
      sim.controller.write(
          List.of(
              new PartitionChangeRecord()
                  .setTopicId(partition.topic.id())
                  .setPartitionId(partition.index)
                  .setLeader(leader)));
    }
  }

  private static ConfigRecord ofBrokers(String name, int value) {
    return new ConfigRecord()
        .setResourceType(ConfigResource.Type.BROKER.id())
        .setResourceName("")
        .setName(name)
        .setValue(Integer.toString(value));
  }

  static ClientQuotaRecord quota() {
    return new ClientQuotaRecord()
        .setEntity(
            List.of(new ClientQuotaRecord.EntityData().setEntityType("user").setEntityName(null)))
        .setKey("consumer_byte_rate");
  }
}
