package io.tidelog.applications;

import static java.nio.charset.StandardCharsets.UTF_8;

import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.OpenContext;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.state.ValueState;
import org.apache.flink.api.common.state.ValueStateDescriptor;
import org.apache.flink.configuration.GlobalConfiguration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.KafkaRecordSerializationSchema;
import org.apache.flink.connector.kafka.sink.KafkaSink;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * A Flink job that reads "KEY NUMBER", and writes it exactly once with the count of that key. Its
 * arguments are the bootstrap servers, both topics, and the directory of {@code config.yaml}.
 */
public final class CountingJob {
  private CountingJob() {}

  public static void main(String[] arguments) throws Exception {
    KafkaSource<String> source =
        KafkaSource.<String>builder()
            .setBootstrapServers(arguments[0])
            .setTopics(arguments[1])
            .setGroupId("counting")
            .setValueOnlyDeserializer(new SimpleStringSchema())
            .build();
    KafkaSink<String> sink =
        KafkaSink.<String>builder()
            .setBootstrapServers(arguments[0])
            .setRecordSerializer(
                KafkaRecordSerializationSchema.<String>builder()
                    .setTopic(arguments[2])
                    .setKeySerializationSchema((String line) -> keyOf(line).getBytes(UTF_8))
                    .setValueSerializationSchema(new SimpleStringSchema())
                    .build())
            .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
            .setTransactionalIdPrefix("counting")
            // Flink's default of an hour is above the default limit of Kafka and of Tidelog.
            .setProperty("transaction.timeout.ms", "900000")
            .build();
    StreamExecutionEnvironment flink =
        StreamExecutionEnvironment.getExecutionEnvironment(
            GlobalConfiguration.loadConfiguration(arguments[3]));
    flink
        .fromSource(source, WatermarkStrategy.noWatermarks(), "numbers")
        .keyBy(CountingJob::keyOf)
        .map(new Counter())
        .sinkTo(sink);
    flink.execute("counting");
  }

  private static String keyOf(String line) {
    return line.substring(0, line.indexOf(' '));
  }

  private static final class Counter extends RichMapFunction<String, String> {
    private static final long serialVersionUID = 1;

    private transient ValueState<Long> count;

    @Override
    public void open(OpenContext context) {
      count = getRuntimeContext().getState(new ValueStateDescriptor<>("count", Long.class));
    }

    @Override
    public String map(String line) throws Exception {
      long next = count.value() == null ? 1 : count.value() + 1;
      count.update(next);
      return line + " " + next;
    }
  }
}
