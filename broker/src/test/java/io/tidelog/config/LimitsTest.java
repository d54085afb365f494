package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.limit.Limit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class LimitsTest {
  private static final long MIB = 1 << 20;

  private static Limits limits(long descriptors, long heapMib, Map<String, String> settings) {
    return new Limits(
        new ServerSettings(settings),
        new SystemLimits(descriptors, 0, 65_530, heapMib * MIB, 512 * MIB),
        new Limit.Reporting(line -> {}, () -> 0));
  }

  @Test
  void the_limits_of_the_process_are_read_from_proc_and_its_options() {
    String limits =
        """
        Max processes             96000                96000                processes
        Max open files            1024                 4096                 files
        """;
    String options = "java\0-XX:MaxDirectMemorySize=1g\0-XX:MaxDirectMemorySize=64M\0-jar";
    assertThat(SystemLimits.parse(limits, 9, "65530\n", options, 7))
        .isEqualTo(new SystemLimits(1024, 9, 65_530, 7, 64 * MIB));
    assertThat(SystemLimits.parse("Max open files  unlimited", 0, "", "java", 7))
        .isEqualTo(new SystemLimits(65_536, 0, -1, 7, 7));
  }

  @Test
  void a_heap_of_256_mib_has_room_for_what_users_bring() {
    // With the serial collector the JVM reports the heap without one survivor space.
    Limits limits = limits(20_000, 247, Map.of());
    assertThat(limits.partitions().max()).isGreaterThan(11_000);
    assertThat(limits.segments().max()).isGreaterThan(69_000);
    assertThat(limits.groups().max()).isGreaterThan(10_000);
    assertThat(limits.producerStates().max()).isGreaterThan(100_000);
    assertThat(limits.connections().max()).isGreaterThan(5_000);
  }

  @Test
  void segments_and_connections_never_take_each_others_descriptors() {
    for (String wanted : new String[] {"2147483647", "10", "700", "100000"}) {
      Limits limits =
          limits(1024, 256, Map.of("max.connections", wanted, "num.network.threads", "1"));
      assertThat(limits.openSegments()).isGreaterThan(80);
      assertThat(limits.openSegments() + limits.connectionsWith(100_000)).isBetween(800, 900);
      assertThat(limits.connectionsWith(Integer.parseInt(wanted)))
          .isGreaterThanOrEqualTo(Math.min(Integer.parseInt(wanted), 400));
    }
  }

  @Test
  void startup_settings_that_the_descriptors_cannot_hold_are_named_with_the_limit() {
    assertThat(shortage(1024, "num.network.threads", "86")).isEmpty();
    assertThat(shortage(1024, "num.network.threads", "87").orElseThrow())
        .contains("num.network.threads", "1024 file descriptors (ulimit -n) allows 86");
    assertThat(shortage(1024, "listener.name.plaintext.num.network.threads", "87")).isPresent();
    assertThat(shortage(1024, "tidelog.max.open.segments", "700")).isEmpty();
    assertThat(shortage(1024, "tidelog.max.open.segments", "1000").orElseThrow())
        .contains("tidelog.max.open.segments is 1000", "1024 file descriptors");
    assertThat(limits(128, 256, Map.of()).descriptors().whyTooFewAtStartup()).isEmpty();
  }

  private static Optional<String> shortage(long descriptors, String setting, String value) {
    return limits(descriptors, 256, Map.of(setting, value)).descriptors().whyTooFewAtStartup();
  }

  @Test
  void loops_that_start_later_take_up_to_half_of_the_connections_descriptors_for_good() {
    Limits limits = limits(1024, 256, Map.of("num.network.threads", "2"));
    int before = limits.connectionDescriptors();
    for (String loops : List.of("32", "16", "64")) {
      var wanted = new ServerSettings(Map.of("num.network.threads", loops));
      assertThat(limits.descriptors().reserveLoops(wanted).isPresent())
          .isEqualTo(loops.equals("64"));
      assertThat(limits.connectionCapacity(0)).isEqualTo(before - 30 * 5);
    }
  }

  @Test
  void a_change_beyond_the_descriptors_is_rejected_and_a_stored_one_can_be_undone_in_one_step() {
    Descriptors descriptors = limits(1024, 256, loops(2)).descriptors();
    ThreadCounts.checkChange(loops(16), loops(32), descriptors);
    assertThatThrownBy(() -> ThreadCounts.checkChange(loops(32), loops(64), descriptors))
        .hasMessageContainingAll("num.network.threads", "1024 file descriptors", "allows 44");
    ThreadCounts.checkChange(loops(512), loops(512), descriptors);
    ThreadCounts.checkChange(loops(512), loops(2), descriptors);
  }

  private static Map<String, String> loops(int count) {
    return Map.of("num.network.threads", "" + count);
  }

  @Test
  void file_descriptors_are_blamed_only_if_more_of_them_would_admit_more_connections() {
    Map<String, String> tls = Map.of("listeners", "SSL://:1");
    assertThat(limits(20_000, 256, tls).lacksConnectionDescriptors(0)).isFalse();
    assertThat(limits(1024, 256, tls).lacksConnectionDescriptors(0)).isTrue();
  }

  @Test
  void a_tls_listener_leaves_room_for_fewer_connections() {
    String map = "listener.security.protocol.map";
    long plain =
        limits(1 << 20, 256, Map.of(map, "PLAINTEXT:PLAINTEXT,SSL:SSL")).connections().max();
    assertThat(limits(1 << 20, 256, Map.of("listeners", "SSL://:1")).connections().max())
        .isEqualTo(plain / 10);
    assertThat(
            limits(
                    1 << 20,
                    256,
                    Map.of("listeners", "A://:1, b://:2", map, "A:PLAINTEXT, B:SASL_SSL"))
                .connections()
                .max())
        .isEqualTo(plain / 10);
  }

  @Test
  void each_limit_follows_its_setting_and_has_its_defaults_in_the_manual() throws IOException {
    String page = Files.readString(Path.of("../docs/reference/limits.md"));
    Limits small = limits(1 << 20, 256, Map.of());
    Limits large = limits(1 << 20, 4096, Map.of());
    for (int i = 0; i < small.all().size(); i++) {
      Limit limit = small.all().get(i);
      String setting = limit.setting();
      boolean hasSetting =
          !List.of(small.schemaBytes(), small.remoteSegmentBytes()).contains(limit);
      assertThat(
              page.lines()
                  .filter(
                      line -> line.startsWith("| `" + (hasSetting ? setting : limit.name()) + "`")))
          .as(limit.name())
          .first()
          .asString()
          .contains("| %s | %s |".formatted(shown(limit), shown(large.all().get(i))));
      if (!hasSetting) {
        continue;
      }
      assertThat(limits(1 << 20, 256, Map.of(setting, "70000")).all().get(i).max())
          .as(setting)
          .isEqualTo(70_000);
    }
  }

  @Test
  void a_dynamic_config_replaces_the_startup_setting_unless_it_is_invalid() {
    String groups = "tidelog.max.groups";
    Limits limits = limits(1024, 256, Map.of(groups, "10"));

    limits.configure(Map.of(groups, "20"));
    assertThat(limits.groups().max()).isEqualTo(20);
    limits.configure(Map.of(groups, "-1"));
    assertThat(limits.groups().max()).isEqualTo(limits(1024, 256, Map.of()).groups().max());
    for (String invalid : List.of("0", "many")) {
      limits.configure(Map.of(groups, invalid));
      assertThat(limits.groups().max()).isEqualTo(10);
    }
  }

  @Test
  void the_default_partition_limit_is_for_one_broker_and_a_set_one_for_the_cluster() {
    Limits limits = limits(1024, 256, Map.of());
    long ofOneBroker = limits.partitions().max();

    limits.countPartitions(3 * ofOneBroker, ofOneBroker * 3 / 4);
    assertThat(limits.partitions().isNear()).isFalse();
    limits.countPartitions(3 * ofOneBroker, ofOneBroker - 5);
    assertThat(limits.partitions().isNear()).isTrue();
    assertThat(limits.partitions().max()).isEqualTo(3 * ofOneBroker + 5);
    limits.configure(Map.of("tidelog.max.partitions", "30000"));
    assertThat(limits.partitions().max()).isEqualTo(30_000);
    limits.countPartitions(0, 0);
    assertThat(limits.pool().used()).isZero();
  }

  private static String shown(Limit limit) {
    return limit.name().endsWith("_bytes")
        ? String.format(Locale.ROOT, "%,d MiB", limit.max() / MIB)
        : String.format(Locale.ROOT, "%,d", limit.max());
  }
}
