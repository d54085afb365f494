package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Counts the bytes and the syncs of admin requests. The limits do not grow with the node. */
class AdminCostTest {
  private static final String STARTS = "log-start-offset-checkpoint.tmp";
  private static final String RECOVERY_POINTS = "recovery-point-offset-checkpoint.tmp";
  private static final int PURGED = 100;
  private static final TopicPartition FIRST = new TopicPartition("t0", 0);
  private static final ConfigResource TOPIC = new ConfigResource(ConfigResource.Type.TOPIC, "t0");

  private final Queue<Write> writes = new ConcurrentLinkedQueue<>();
  private final Queue<Path> syncs = new ConcurrentLinkedQueue<>();
  private final ByHand scheduler = new ByHand();
  private final SimClock clock = new SimClock();

  private record Write(String file, long bytes) {}

  @Test
  void requests_cost_what_they_touch_at_1000_partitions() throws Exception {
    check(1_000);
  }

  @Test
  @Tag("long")
  void requests_cost_what_they_touch_at_10000_partitions() throws Exception {
    check(10_000);
  }

  private void check(int partitions) throws Exception {
    SimDisk disk = new SimDisk(1, clock);
    disk.keepNoStacks();
    BrokerSettings settings =
        BrokerSettings.embedded(SimBroker.DIRECTORY)
            .with("tidelog.max.partitions", "20000")
            .with("log.retention.ms", "-1")
            .with("log.segment.delete.delay.ms", "3600000")
            .with("offsets.topic.num.partitions", "1")
            .with(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
            .with("super.users", "User:ANONYMOUS");
    Surroundings around =
        new Surroundings(
            DiskCalls.observe(disk, this::count),
            clock,
            new SplittableRandom(1),
            scheduler,
            StoreEvents.SILENT);
    try (TestBroker broker = TestBroker.start(settings, around);
        DataClient client = broker.dataClient();
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()))) {
      for (int i = 0; i < partitions / PURGED; i++) {
        broker.create("t" + i, PURGED, Map.of());
      }
      for (int i = 0; i < PURGED; i++) {
        client.produce(broker.topics().find("t0").orElseThrow(), i, Batches.sized(3, 1));
      }
      checkDeleteRecords(admin);
      checkTopics(admin);
      checkConfigs(admin);
      checkSecurity(admin);
      checkGroups(admin);
      checkDescribing(admin);
      passMinute();
      measure(() -> CompletableFuture.runAsync(this::passMinute, Runnable::run));
      takeOnlyWriteOf("clock-checkpoint.tmp");
      requireAtMost(1, 3); // The probe of the disk, and two syncs for that file.
    }
  }

  private void checkDeleteRecords(Admin admin) throws Exception {
    Map<TopicPartition, RecordsToDelete> all =
        IntStream.range(0, PURGED)
            .boxed()
            .collect(
                Collectors.toMap(
                    index -> new TopicPartition("t0", index),
                    index -> RecordsToDelete.beforeOffset(1)));
    measure(() -> admin.deleteRecords(all).all());
    requireAtMost(20 * PURGED, 2 + 2 * PURGED);
    takeOnlyWriteOf(STARTS);
    costs(0, 0, () -> admin.deleteRecords(all).all());
    measure(() -> admin.deleteRecords(Map.of(FIRST, RecordsToDelete.beforeOffset(2))).all());
    requireAtMost(10 * PURGED, 3); // The checkpoint lists each partition that starts above 0.
    takeOnlyWriteOf(STARTS);
  }

  private void checkTopics(Admin admin) throws Exception {
    costs(400, 5, () -> admin.createTopics(List.of(new NewTopic("new", 1, (short) 1))).all());
    costs(400, 5, () -> admin.createPartitions(Map.of("new", NewPartitions.increaseTo(2))).all());
    costs(200, 2, () -> admin.deleteTopics(List.of("new")).all());
  }

  private void checkConfigs(Admin admin) throws Exception {
    costs(200, 1, () -> set(admin, TOPIC, "max.message.bytes"));
    costs(
        200,
        1,
        () -> set(admin, new ConfigResource(ConfigResource.Type.BROKER, ""), "message.max.bytes"));
    measure(() -> set(admin, TOPIC, "retention.bytes"));
    takeOnlyWriteOf(RECOVERY_POINTS); // It lists all partitions; see MetadataLog.flush.
    requireAtMost(200, 3);
  }

  private void checkSecurity(Admin admin) throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "t0", PatternType.LITERAL),
            new AccessControlEntry("User:a", "*", AclOperation.READ, AclPermissionType.ALLOW));
    costs(200, 1, () -> admin.createAcls(List.of(acl)).all());
    costs(200, 1, () -> admin.deleteAcls(List.of(acl.toFilter())).all());
    var quota =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of("user", "a")),
            List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6)));
    costs(200, 1, () -> admin.alterClientQuotas(List.of(quota)).all());
    var credential =
        new UserScramCredentialUpsertion(
            "a", new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096), "secret");
    costs(300, 1, () -> admin.alterUserScramCredentials(List.of(credential)).all());
    var deletion = new UserScramCredentialDeletion("a", ScramMechanism.SCRAM_SHA_256);
    costs(200, 1, () -> admin.alterUserScramCredentials(List.of(deletion)).all());
  }

  private void checkGroups(Admin admin) throws Exception {
    var offsets = Map.of(FIRST, new OffsetAndMetadata(2));
    admin.alterConsumerGroupOffsets("first", offsets).all().get(); // Creates the offsets topic.
    costs(200, 0, () -> admin.alterConsumerGroupOffsets("second", offsets).all());
    costs(200, 0, () -> admin.deleteConsumerGroupOffsets("first", Set.of(FIRST)).all());
    costs(200, 0, () -> admin.deleteConsumerGroups(List.of("second")).all());
  }

  private void checkDescribing(Admin admin) throws Exception {
    int node = admin.describeCluster().controller().get().id();
    costs(0, 0, () -> admin.listTopics().names());
    costs(0, 0, () -> admin.describeTopics(List.of("t0")).allTopicNames());
    costs(0, 0, () -> admin.describeConfigs(List.of(TOPIC)).all());
    costs(0, 0, () -> admin.describeLogDirs(List.of(node)).allDescriptions());
    costs(0, 0, () -> admin.describeProducers(List.of(FIRST)).all());
    costs(0, 0, () -> admin.describeAcls(AclBindingFilter.ANY).values());
    costs(0, 0, () -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities());
    costs(0, 0, () -> admin.describeUserScramCredentials().all());
    costs(0, 0, () -> admin.listGroups().all());
    costs(0, 0, () -> admin.listConsumerGroupOffsets("first").all());
    costs(0, 0, () -> admin.listTransactions().all());
    costs(0, 0, () -> admin.listOffsets(Map.of(FIRST, OffsetSpec.forTimestamp(1))).all());
  }

  private static Future<?> set(Admin admin, ConfigResource resource, String name) {
    var change = new AlterConfigOp(new ConfigEntry(name, "1000000"), AlterConfigOp.OpType.SET);
    return admin.incrementalAlterConfigs(Map.of(resource, List.of(change))).all();
  }

  private void passMinute() {
    clock.advanceMs(60_000);
    scheduler.runAll();
    awaitBackground();
  }

  private void awaitBackground() {
    CompletableFuture.runAsync(() -> {}, scheduler::execute).join();
  }

  private void costs(long maxBytes, int maxSyncs, Callable<Future<?>> request) throws Exception {
    measure(request);
    requireAtMost(maxBytes, maxSyncs);
  }

  private void measure(Callable<Future<?>> request) throws Exception {
    awaitBackground();
    writes.clear();
    syncs.clear();
    request.call().get();
    awaitBackground();
  }

  private void requireAtMost(long maxBytes, int maxSyncs) {
    assertThat(writes.stream().mapToLong(Write::bytes).sum())
        .as("%s", writes)
        .isBetween(Math.min(1, maxBytes), maxBytes);
    assertThat(syncs).hasSizeLessThanOrEqualTo(maxSyncs);
  }

  private void takeOnlyWriteOf(String file) {
    assertThat(writes).extracting(Write::file).containsOnlyOnce(file);
    writes.removeIf(write -> write.file.equals(file));
  }

  private void count(String call, Path path, Object[] arguments) {
    if (call.equals("write")) {
      writes.add(new Write(path.getFileName().toString(), LoopGuard.remaining(arguments[0])));
    } else if (call.startsWith("sync")) {
      syncs.add(path);
    }
  }
}
