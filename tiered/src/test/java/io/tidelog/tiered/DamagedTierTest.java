package io.tidelog.tiered;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.disk.NioDisk;
import io.tidelog.feature.TierSpec;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Kind;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.objectstore.DirectoryStore;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.replica.Partition;
import io.tidelog.storage.heal.LogLosses;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.producer.TransactionGuard;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.Sample;
import io.tidelog.tiered.log.Tier;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The topic has nine records in three remote segments, and none on the local disk. */
@Tag("long")
class DamagedTierTest {
  private static final List<Integer> ALL = List.of(0, 1, 2, 3, 4, 5, 6, 7, 8);

  @TempDir Path directory;
  private TieredNode node;

  @BeforeEach
  void tier() throws Exception {
    node = new TieredNode(directory);
    node.create("orders");
    node.write("orders", 0, 9);
    node.tierAll("orders");
  }

  @AfterEach
  void stop() throws IOException {
    node.close();
  }

  /** As a replaced disk does, which takes the checkpoints too. */
  private void loseList() throws IOException {
    node.stop();
    for (String name : List.of("__remote_log_metadata-0", "__remote_log_metadata-1")) {
      Utils.delete(node.data.resolve(name).toFile());
    }
    for (String name : List.of("recovery-point", "replication", "log-start")) {
      Path file = node.data.resolve(name + "-offset-checkpoint");
      List<String> rows =
          Files.readAllLines(file).stream()
              .filter(row -> row.startsWith("orders") || row.startsWith("__cluster"))
              .toList();
      Files.writeString(
          file,
          "0\n"
              + rows.size()
              + "\n"
              + rows.stream().map(row -> row + "\n").collect(Collectors.joining()));
    }
  }

  private void loseLogAndList() throws IOException {
    loseList();
    Utils.delete(node.data.resolve("orders-0").toFile());
    for (String name : List.of("recovery-point", "replication", "log-start")) {
      Files.writeString(node.data.resolve(name + "-offset-checkpoint"), "0\n0\n");
    }
  }

  /** The base offset of the batch that a fetch gets, or -1 for an error. */
  private long fetch(long offset) {
    try {
      LogSlice slice =
          node.partition("orders").readRemote(offset, 1, ReadUpTo.HIGH_WATERMARK).join();
      ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(bytes, 0);
      slice.release();
      return bytes.getLong(0);
    } catch (CompletionException | IOException e) {
      return -1;
    }
  }

  @Test
  void a_lost_list_is_rebuilt_from_the_store_and_until_then_no_consumer_skips() throws Exception {
    loseList();
    Path share = Files.move(node.bucket, directory.resolve("unmounted"));
    node.start();
    node.until(() -> node.probe().storeError() != null);
    assertThat(node.probe().storeError())
        .contains("orders-0 is incomplete", "Check that it is mounted");
    assertThat(fetch(0)).isEqualTo(-1);
    assertThat(LogLosses.of(node.partition("orders").log()).all()).isEmpty();

    Files.move(share, node.bucket, StandardCopyOption.ATOMIC_MOVE);
    node.until(() -> node.findings().isEmpty());
    assertThat(node.read("orders", 0)).isEqualTo(ALL);
    assertThat(node.objects("orders", ".log")).hasSize(3);
  }

  @Test
  void a_log_that_is_lost_with_its_list_continues_after_the_remote_segments() throws Exception {
    loseLogAndList();
    node.start();
    assertThat(node.write("orders", 9, 10)).isEqualTo(9);
    assertThat(node.read("orders", 0)).hasSize(10);
  }

  private void rollBack() throws Exception {
    node.stop();
    Path copy = directory.resolve("copy");
    TieredNode.copy(node.data, copy);
    node.start();
    node.write("orders", 100, 112);
    node.tierAll("orders");
    node.stop();
    Utils.delete(node.data.toFile());
    Files.move(copy, node.data);
  }

  private void takeOver(boolean isOfRelease04) throws IOException {
    ObjectStore store = new DirectoryStore(new NioDisk(), node.bucket);
    new Ownership(Ownership.Use.TIER, store.location(), new NioDisk(), List.of(node.data))
        .takeOver(NodeClaims.lastFor(store, 1).orElseThrow());
    if (isOfRelease04) {
      Files.delete(node.data.resolve("remote-take-over"));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void no_abandoned_record_returns_when_the_log_and_the_list_are_lost(boolean uploads)
      throws Exception {
    rollBack();
    takeOver(false);
    node.start();
    assertThat(node.partition("orders").leaderEpoch()).isEqualTo(1000);
    node.until(() -> !Files.exists(node.data.resolve("remote-take-over")));
    if (uploads) {
      node.write("orders", 9, 12);
      node.tierAll("orders");
    }
    loseLogAndList();
    node.start();

    assertThat(node.read("orders", 0))
        .isEqualTo(IntStream.range(0, uploads ? 12 : 9).boxed().toList());
  }

  @Test
  void a_take_over_abandons_nothing_that_a_lost_log_needs() throws Exception {
    loseLogAndList();
    takeOver(false);
    node.start();
    node.until(() -> !Files.exists(node.data.resolve("remote-take-over")));
    loseLogAndList();
    node.start();

    assertThat(node.read("orders", 0)).isEqualTo(ALL);
  }

  @Test
  void a_running_node_changes_its_leader_epochs_under_an_open_transaction() throws Exception {
    Partition before = node.partition("orders");
    try (var producer = node.producer(Map.of("transactional.id", "open"))) {
      producer.initTransactions();
      producer.beginTransaction();
      producer.send(new ProducerRecord<>("orders", TieredNode.value(9))).get();
      takeOver(false);
      node.until(() -> node.partition("orders").leaderEpoch() == 1000);
      producer.send(new ProducerRecord<>("orders", TieredNode.value(10))).get();
      producer.commitTransaction();
    }

    node.until(() -> node.offsets("orders").stable() == 12);
    assertThat(node.read("orders", 9)).containsExactly(9, 10);
    assertThat(node.partition("__transaction_state").leaderEpoch()).isEqualTo(1000);
    ByteBuffer late =
        MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1])).buffer();
    assertThatThrownBy(() -> before.appendState(late, TransactionGuard.NONE))
        .isInstanceOf(FencedLogException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_restored_copy_never_lists_the_later_records_of_its_original(boolean isOfRelease04)
      throws Exception {
    rollBack();
    takeOver(isOfRelease04);

    for (int end : List.of(13, 17, 24)) {
      loseList();
      node.start();
      node.until(() -> fetch(0) == 0);
      node.write("orders", (int) node.offsets("orders").end(), end);
      node.tierAll("orders");
      assertThat(node.read("orders", 0)).isEqualTo(IntStream.range(0, end).boxed().toList());
    }
  }

  @Test
  void a_store_that_takes_no_claim_is_still_freed() throws Exception {
    ObjectStore real = new DirectoryStore(new NioDisk(), node.bucket);
    node.stop();
    ObjectStore full =
        (ObjectStore)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {ObjectStore.class},
                (proxy, method, arguments) -> {
                  if (method.getName().startsWith("put")) {
                    throw new IOException("No space left");
                  }
                  return method.invoke(real, arguments);
                });
    NodeIdentity self =
        IdentityFiles.read(new NioDisk(), List.of(node.data), OptionalInt.empty()).orElseThrow();
    NodeClaims claims =
        new NodeClaims(
            full,
            new Ownership(Ownership.Use.TIER, real.location(), new NioDisk(), List.of(node.data)),
            self);
    Claim last = NodeClaims.lastFor(real, 1).orElseThrow();
    Claim own = new Claim(0, 0, last.clusterId(), 1, "next", false, last.directories());
    Claim other = new Claim(0, 0, last.clusterId(), 1, "next", false, Set.of("other"));

    assertThat(claims.requireAndTryToClaim(own)).isFalse();

    assertThatThrownBy(() -> claims.require(own, true)).hasMessage("No space left");
    assertThatThrownBy(() -> claims.requireAndTryToClaim(other)).hasMessageContaining("take-over");
  }

  @Test
  void one_startup_with_a_mistyped_location_does_not_lock_the_owner_out() throws Exception {
    BrokerSettings right = node.settings;
    node.settings =
        right.with("tidelog.remote.location", directory.resolve("typo").toUri().toString());
    node.restart();
    node.settings = right;
    node.restart();

    node.write("orders", 9, 12);
    node.tierAll("orders");

    assertThat(node.objects("orders", ".log")).hasSize(4);
  }

  @Test
  void a_lost_log_waits_while_its_last_remote_segment_has_no_manifest() throws Exception {
    loseLogAndList();
    Path manifest = node.objects("orders", ".rsm-manifest").get(2);
    Path aside = Files.move(manifest, directory.resolve("manifest"));
    node.start();
    node.until(() -> node.probe().storeError() != null);
    assertThat(node.probe().storeError()).contains("orders-0 serves no client");

    Files.move(aside, manifest);

    assertThat(node.write("orders", 9, 10)).isEqualTo(9);
  }

  @Test
  void a_log_that_is_held_needs_all_remote_segments() throws Exception {
    loseLogAndList();
    Path share = Files.move(node.bucket, directory.resolve("unmounted"));
    node.start();
    node.until(() -> node.probe().storeError() != null);
    Files.move(share, node.bucket, StandardCopyOption.ATOMIC_MOVE);

    ((Tier) node.probe()).relist(true).get();

    assertThat(node.write("orders", 9, 10)).isEqualTo(9);
  }

  @Test
  void a_claim_follows_the_directories_without_an_upload() throws Exception {
    ObjectStore store = new DirectoryStore(new NioDisk(), node.bucket);
    node.settings = node.settings.with("log.dirs", node.data + "," + directory.resolve("second"));

    node.restart();

    node.until(() -> NodeClaims.lastFor(store, 1).orElseThrow().directories().size() == 2);
  }

  @Test
  void only_offsets_without_any_object_can_be_given_up() throws Exception {
    loseList();
    Path log = node.objects("orders", ".log").get(1);
    Files.delete(node.objects("orders", ".rsm-manifest").get(1));
    node.start();
    node.until(() -> node.probe().storeError() != null);
    assertThat(node.probe().storeError()).contains(log + " may have records");
    assertThat(List.of(fetch(0), fetch(3), fetch(6))).containsExactly(0L, -1L, 6L);

    Files.delete(log);
    node.until(() -> node.probe().storeError() == null);
    node.until(() -> !LogLosses.of(node.log("orders")).blockingGaps().isEmpty());
    assertThat(fetch(3)).isEqualTo(-1);
    assertThat(node.giveUp("orders")).containsExactly(new OffsetRange(3, 6));
    assertThat(node.read("orders", 0)).containsExactly(0, 1, 2, 6, 7, 8);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_damaged_object_costs_only_its_own_records_and_is_named_until_it_is_back(boolean isRemoved)
      throws Exception {
    List<Path> objects = node.objects("orders", "");
    assertThat(objects).hasSize(9);
    for (int index : Sample.oneIn(2).variant(isRemoved ? 0 : 1).of(objects.size()).toArray()) {
      Path object = objects.get(index);
      byte[] bytes = Files.readAllBytes(object);
      byte[] flipped = bytes.clone();
      boolean isLog = object.toString().endsWith(".log");
      flipped[isLog ? bytes.length / 2 : 0] ^= 1;
      Files.write(object, flipped);
      if (isRemoved) {
        Files.delete(object);
      }
      node.restart();

      long first = index / 3 * 3L;
      for (long offset = 8; offset >= 0; offset--) {
        boolean isInObject = isLog && (isRemoved ? offset / 3 * 3 == first : offset == first + 1);
        assertThat(fetch(offset))
            .as("offset %d without %s", offset, object)
            .isEqualTo(isInObject ? -1 : offset);
      }
      node.partition("orders")
          .searchRemote(node.firstMs + first + 1)
          .exceptionally(failure -> null)
          .join();
      assertThat(node.findings())
          .as("without %s", object)
          .extracting(Problem::kind)
          .contains(isLog ? Kind.OFFSETS_UNAVAILABLE : TierSpec.REMOTE_OBJECT_DAMAGED);

      Files.write(object, bytes);
      node.until(() -> node.findings().isEmpty());
    }
  }

  @Test
  void a_recorded_deletion_finishes_after_the_configs_of_tiering_are_removed() throws Exception {
    node.stop();
    node.settings = node.settings.with("tidelog.remote.delete.delay.ms", "600000");
    node.start();
    node.alter(
        ConfigResource.Type.TOPIC,
        "orders",
        "remote.storage.enable",
        "false",
        "remote.log.delete.on.disable",
        "true");
    node.until(
        () -> node.offsets("orders").start() == 9 && node.probe().segments("orders", 0).isEmpty());
    node.alter(ConfigResource.Type.TOPIC, "orders", "remote.log.delete.on.disable", "false");
    node.stop();
    assertThat(node.objects("orders", "")).hasSize(9);

    node.settings = node.settings.with("tidelog.remote.delete.delay.ms", "0");
    node.start();
    node.until(() -> node.objects("orders", "").isEmpty());
  }

  @Test
  void records_that_expire_as_they_arrive_roll_one_segment_for_each_retention_check()
      throws Exception {
    node.stop();
    node.settings = node.settings.with("remote.log.manager.task.interval.ms", "5");
    node.start();
    node.write("orders", 9, 10);
    await().until(() -> node.offsets("orders").localStart() == 10);
    node.write("orders", 10, 11);
    await()
        .during(Duration.ofMillis(300))
        .until(() ->
            node.partition("orders").log().segmentInfos().size() == 1
                && node.offsets("orders").localStart() == 10);
  }
}
