package com.example.outbox;

import io.tidelog.library.Cursor;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/**
 * Stores each line of its input on disk, and forwards it to a Kafka topic at least once, through
 * outages of Kafka and kills of this process. Arguments: directory, bootstrap servers and topic.
 */
public final class Outbox {
  private static final LogOptions OPTIONS =
      LogOptions.defaults().deleteWhenRead().rejectAbove(512L << 20);

  private final Cursor uplink;
  private final String servers;
  private final String topic;
  private volatile boolean hasInput = true;

  private Outbox(Cursor uplink, String servers, String topic) {
    this.uplink = uplink;
    this.servers = servers;
    this.topic = topic;
  }

  /** Ends when the input has ended and Kafka has every line. */
  public static void main(String[] args) throws Exception {
    try (LogDirectory directory = LogDirectory.open(args[0])) {
      Log log = directory.log("outbox", OPTIONS);
      Outbox outbox = new Outbox(log.cursor("uplink"), args[1], args[2]);
      FutureTask<Void> forwarding = new FutureTask<>(outbox::forward);
      new Thread(forwarding, "uplink").start();

      var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        log.append(null, line); // Throws LogFullException if Kafka has been away for too long.
        System.out.println("stored " + line);
        if (forwarding.isDone()) {
          break; // It has failed, and get() throws the reason.
        }
      }
      outbox.hasInput = false;
      forwarding.get();
    }
  }

  private Void forward() throws IOException, InterruptedException {
    Map<String, Object> settings = Map.of("bootstrap.servers", servers);
    try (var producer =
        new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer())) {
      while (hasInput || uplink.lag() > 0) {
        try {
          send(producer, uplink.poll(500, Duration.ofSeconds(1)));
          uplink.commit();
        } catch (ExecutionException rejected) {
          System.err.println("Forwarding failed and will be retried: " + rejected.getCause());
          uplink.rewind();
          LockSupport.parkNanos(Duration.ofSeconds(1).toNanos());
        }
      }
    }
    return null;
  }

  private void send(KafkaProducer<byte[], byte[]> producer, List<LogRecord> records)
      throws ExecutionException, InterruptedException {
    List<Future<RecordMetadata>> sent = new ArrayList<>();
    for (LogRecord record : records) {
      Future<RecordMetadata> next =
          producer.send(new ProducerRecord<>(topic, record.key(), record.value()));
      if (next.isDone()) {
        next.get(); // Without metadata each send fails after a minute, so stop at the first.
      }
      sent.add(next);
    }
    for (Future<RecordMetadata> acknowledgement : sent) {
      acknowledgement.get();
    }
  }
}
