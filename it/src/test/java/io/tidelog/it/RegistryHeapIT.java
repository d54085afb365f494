package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.registry.store.Nodes;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Many requests with the largest and densest schemas do not exhaust a small heap. */
@Tag("long")
class RegistryHeapIT {
  private static String repeated(int count, String part, String separator) {
    return IntStream.range(1, count)
        .mapToObj(part::formatted)
        .collect(Collectors.joining(separator))
        .replace('\'', '"');
  }

  @Test
  void a_node_with_256_mib_survives(@TempDir Path data) throws Exception {
    String url = "127.0.0.1:" + Ports.free();
    List<List<String>> schemas =
        List.of(
            List.of(
                "AVRO",
                "{\"type\":\"record\",\"name\":\"R\",\"fields\":["
                    + repeated(24_000, "{'name':'f%d','type':['null','int']}", ",")
                    + "]}"),
            List.of(
                "PROTOBUF",
                "syntax=\"proto3\";"
                    + repeated(
                        9_000,
                        "message M%d{int32 a=1;int32 b=2;int32 c=3;int32 d=4;int32 e=5;}",
                        "")),
            List.of("PROTOBUF", "syntax=\"proto3\";" + repeated(50_000, "message M%d{}", "")),
            List.of(
                "JSON",
                "{\"properties\":{" + repeated(35_000, "'f%d':{'type':'string'}", ",") + "}}"),
            List.of("JSON", "{\"anyOf\":[" + repeated(24_000, "{'not':{}}", ",") + "]}"),
            List.of("JSON", "{\"anyOf\":[" + repeated(330_000, "{}", ",") + "]}"));
    ExecutorService clients = Executors.newFixedThreadPool(40);
    try (BrokerProcess broker =
        BrokerProcess.start(
            new BrokerProcess.Options(
                data,
                Ports.free(),
                List.of("-Xmx256m", "-XX:+ExitOnOutOfMemoryError"),
                List.of("tidelog.registry.address=" + url)))) {
      for (List<String> schema : schemas) {
        String subject = "/subjects/s" + schemas.indexOf(schema) + "/versions";
        JsonNode request =
            Nodes.object().put("schemaType", schema.get(0)).put("schema", schema.get(1));
        // On a busy machine the client gives up first. Its next attempt finds the schema.
        int id =
            await()
                .atMost(Duration.ofMinutes(3))
                .ignoreExceptionsInstanceOf(IOException.class)
                .until(
                    () ->
                        RegistryNode.send(url, "POST", subject, request).body().path("id").asInt(),
                    given -> given >= 0);
        List<Callable<Object>> requests = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
          requests.add(
              () -> RegistryNode.send(url, "POST", "/compatibility" + subject, request).status());
          for (String query : List.of("", "form%61t=resolved", "form%61t=serialized", "", "")) {
            requests.add(() ->
                RegistryNode.send(url, "GET", "/schemas/ids/" + id + "?" + query, null).status());
          }
        }
        clients.invokeAll(requests); // A request may be rejected.
        assertThat(ProcessHandle.of(broker.pid())).as(subject).isPresent();
        assertThat(RegistryNode.send(url, "GET", "/subjects", null).status()).isEqualTo(200);
      }
      assertThat(RegistryNode.send(url, "GET", "/subjects", null).body())
          .hasSizeGreaterThanOrEqualTo(3);
    } finally {
      clients.shutdown();
    }
  }
}
