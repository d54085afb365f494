package io.tidelog.it;

import java.nio.file.Files;
import java.nio.file.Path;

/**
 * One Apache Kafka process for all tests of a JVM that only send it requests. Each test uses topic
 * names of its own. A test that changes broker configs or needs Kafka's directory starts its own
 * {@link KafkaProcess}.
 */
final class SharedKafka {
  private static KafkaProcess kafka;

  private SharedKafka() {}

  /** Its address. The first call starts it, and it ends with this JVM. */
  static synchronized String bootstrap() throws Exception {
    if (kafka == null) {
      Path parent = Files.createDirectories(Path.of("target", "shared-kafka")).toAbsolutePath();
      Path data = Files.createTempDirectory(parent, "run").resolve("data");
      KafkaProcess.format(data, KafkaProcess.quick());
      kafka = KafkaProcess.start(data, KafkaProcess.quick());
      Runtime.getRuntime().addShutdownHook(new Thread(kafka::close));
    }
    return kafka.bootstrap();
  }
}
