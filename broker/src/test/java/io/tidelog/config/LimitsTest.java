package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.limit.Limit;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.Map;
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
    assertThat(limits.segments().max()).isGreaterThan(110_000);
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
      String setting = small.all().get(i).setting();
      assertThat(page)
          .containsPattern(
              "\\| `%s` \\|[^|]*\\| %s \\| %s \\|"
                  .formatted(setting, shown(small.all().get(i)), shown(large.all().get(i))));
      assertThat(limits(1 << 20, 256, Map.of(setting, "70000")).all().get(i).max())
          .as(setting)
          .isEqualTo(70_000);
    }
  }

  private static String shown(Limit limit) {
    return limit.name().endsWith("_bytes")
        ? String.format(Locale.ROOT, "%,d MiB", limit.max() / MIB)
        : String.format(Locale.ROOT, "%,d", limit.max());
  }
}
