package io.tidelog.embedded;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

/** Uses a JVM of its own, because other tests register MBeans, and some only once in a JVM. */
class NoMBeansTest {
  @Test
  void a_broker_with_both_coordinators_registers_no_mbean() throws Exception {
    Process child = ChildJvm.startLogged(ChildJvm.command(Domains.class.getName()));
    try {
      List<String> domains = child.inputReader(UTF_8).lines().toList();

      assertThat(child.waitFor()).isZero();
      assertThat(domains)
          .contains("java.lang")
          .noneMatch(domain -> domain.contains("kafka") || domain.contains("tidelog"));
    } finally {
      child.destroyForcibly();
    }
  }

  /** Prints the domains of the MBeans while a broker runs. */
  static final class Domains {
    private Domains() {}

    public static void main(String[] arguments) throws Exception {
      try (var broker = EmbeddedTidelog.builder().topic("t").start()) {
        try (var producer = Clients.producer(broker, "transactional.id", "jmx");
            Admin admin = Clients.admin(broker)) {
          producer.initTransactions();
          admin.listConsumerGroupOffsets("jmx").all().get();
        }
        Stream.of(ManagementFactory.getPlatformMBeanServer().getDomains())
            .forEach(System.out::println);
      }
    }
  }
}
