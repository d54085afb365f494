package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import com.yammer.metrics.core.MetricName;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetrics;
import org.apache.kafka.coordinator.common.runtime.CoordinatorMetricsShard;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.junit.jupiter.api.Test;
import org.slf4j.Logger;

/** Fails when an upgrade of Kafka changes a class that the program replaces. */
class ReplacedKafkaClassTest {
  @Test
  void coordinator_metrics_has_the_members_of_kafkas_class() throws Exception {
    URL[] jars =
        Stream.of(
                CoordinatorMetricsShard.class,
                TopicPartition.class,
                KafkaYammerMetrics.class,
                MetricName.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (URLClassLoader kafka = new URLClassLoader(jars, null)) {
      assertThat(members(CoordinatorMetrics.class))
          .hasSameElementsAs(members(kafka.loadClass(CoordinatorMetrics.class.getName())));
    }
  }

  @Test
  void coordinator_metrics_names_a_metric_as_kafka_does() {
    assertThat(CoordinatorMetrics.getMetricName("kafka.group", "Type", "Name"))
        .usingRecursiveComparison()
        .isEqualTo(KafkaYammerMetrics.getMetricName("kafka.group", "Type", "Name"));
  }

  @Test
  void app_info_parser_has_the_public_methods_and_the_version_of_kafkas_class() throws Exception {
    URL[] jars =
        Stream.of(TopicPartition.class, Logger.class)
            .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
            .toArray(URL[]::new);
    try (URLClassLoader kafka = new URLClassLoader(jars, ClassLoader.getPlatformClassLoader())) {
      Class<?> original = kafka.loadClass(AppInfoParser.class.getName());

      assertThat(publicMethods(AppInfoParser.class)).hasSameElementsAs(publicMethods(original));
      assertThat(AppInfoParser.getVersion())
          .isEqualTo(original.getMethod("getVersion").invoke(null));
      assertThat(AppInfoParser.getCommitId())
          .isEqualTo(original.getMethod("getCommitId").invoke(null));
    }
  }

  private static List<String> publicMethods(Class<?> type) {
    return Stream.of(type.getMethods())
        .map(one -> one.toString().replace("synchronized ", ""))
        .toList();
  }

  private static List<String> members(Class<?> type) {
    return Stream.<Object[]>of(
            type.getInterfaces(),
            type.getDeclaredFields(),
            type.getDeclaredConstructors(),
            type.getDeclaredMethods())
        .flatMap(Stream::of)
        .map(Object::toString)
        .toList();
  }
}
