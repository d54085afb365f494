package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;

/** The recorded single node with a schema registry, and the requests that are run against it. */
final class RegistryNode implements AutoCloseable {
  private static final String TEXT = " {\"schema\": \"\\\"string\\\"\"}";

  private static final List<String> REQUESTS =
      List.of(
          "GET /",
          "GET /contexts",
          "GET /v1/metadata/id",
          "GET /schemas",
          "GET /schemas/types",
          "GET /schemas/ids/1",
          "GET /schemas/ids/9999",
          "GET /schemas/ids/1/schema",
          "GET /schemas/ids/1/subjects",
          "GET /schemas/ids/1/versions",
          "GET /subjects",
          "GET /subjects/missing/versions",
          "GET /subjects/orders-value/versions",
          "GET /subjects/orders-value/versions/latest",
          "GET /subjects/orders-value/versions/1/schema",
          "POST /subjects/notes-value/versions" + TEXT,
          "POST /subjects/notes-value" + TEXT,
          "POST /subjects/orders-value/versions" + TEXT,
          "POST /compatibility/subjects/notes-value/versions" + TEXT,
          "POST /compatibility/subjects/orders-value/versions/1?verbose=true" + TEXT,
          "PUT /config/notes-value {\"compatibility\": \"NONE\"}",
          "DELETE /config/notes-value",
          "PUT /config {\"compatibility\": \"FULL\"}",
          "DELETE /config",
          "PUT /mode/notes-value {\"mode\": \"READONLY\"}",
          "DELETE /mode/notes-value",
          "PUT /mode {\"mode\": \"READWRITE\"}",
          "DELETE /subjects/notes-value/versions/1",
          "DELETE /subjects/notes-value?permanent=true");

  private static final List<String> COMMANDS =
      List.of(
          "list",
          "list orders-value",
          "get orders-value",
          "get --id 1",
          "register NAME DATA/note.avsc",
          "check NAME DATA/note.avsc",
          "check orders-value DATA/note.avsc",
          "delete NAME --execute",
          "take-over");

  private final Path data;
  private final String url;
  private final Node node;
  private final ConsoleApi api;

  RegistryNode(Path data) throws IOException {
    this.data = data;
    String address = "127.0.0.1:" + Ports.free();
    Map<String, String> settings = new HashMap<>(Release.settings(data).explicit());
    settings.put("tidelog.registry.address", address);
    url = "http://" + address;
    node = new Node(settings, Map.of());
    api = new ConsoleApi(node, "", url, "GET /subjects");
  }

  JsonNode send(String request) throws IOException, InterruptedException {
    return api.json(request);
  }

  /** Registers and looks up a schema. The line has the expected id, and then the request. */
  void assertRegisters(String line) throws IOException, InterruptedException {
    assertId(line);
    assertFinds(line);
  }

  /** Only looks up the schema of such a line. */
  void assertFinds(String line) throws IOException, InterruptedException {
    assertId(line.replaceFirst("/versions", ""));
  }

  private void assertId(String line) throws IOException, InterruptedException {
    String[] idAndRequest = line.split(" ", 2);
    assertThat(send(idAndRequest[1]).get("id").asText()).as("%s", line).isEqualTo(idAndRequest[0]);
  }

  /** Each version as its subject, id and GUID return it, and the configs and modes. */
  SortedSet<String> stored() throws IOException, InterruptedException {
    List<String> paths =
        new ArrayList<>(List.of("/subjects", "/subjects?deleted=true", "/config", "/mode"));
    for (JsonNode version : send("GET /schemas?deleted=true")) {
      String subject = version.get("subject").asText();
      String versions = "/subjects/" + subject + "/versions";
      paths.add(versions + "?deleted=true");
      paths.add(versions + "/" + version.get("version") + "?deleted=true");
      paths.add("/schemas/ids/" + version.get("id"));
      paths.add("/schemas/guids/" + version.get("guid").asText());
      paths.add("/schemas/guids/" + version.get("guid").asText() + "/ids");
      paths.add("/config/" + subject + "?defaultToGlobal=true");
      paths.add("/mode/" + subject + "?defaultToGlobal=true");
    }
    for (JsonNode subject : send("GET /subjects")) {
      paths.add("/subjects/" + subject.asText() + "/versions/latest/referencedby");
    }
    SortedSet<String> lines = new TreeSet<>();
    for (String path : paths) {
      addValues(path + " -> ", send("GET " + path), lines);
    }
    return lines;
  }

  private static void addValues(String path, JsonNode json, SortedSet<String> lines) {
    if (json.isObject()) {
      json.properties()
          .forEach(field -> addValues(path + "." + field.getKey(), field.getValue(), lines));
    } else if (json.isArray()) {
      lines.add(path + "[] has " + json.size());
      for (int i = 0; i < json.size(); i++) {
        addValues(path + "[" + i + "]", json.get(i), lines);
      }
    } else {
      lines.add(path + " " + json);
    }
  }

  /** Registers a new schema, and runs the requests and commands. */
  void exercise(Facts facts) throws Exception {
    facts.once(
        "registry-next-id.txt",
        List.of(send("POST /subjects/next/versions" + TEXT).get("id").asText()));
    facts.once("registry-routes.txt", api.fields(REQUESTS));

    Files.writeString(data.resolveSibling("note.avsc"), "\"string\"");
    String options = " --registry " + url + " --bootstrap-server " + node.address();
    List<String> commands = COMMANDS.stream().map(verb -> "schemas " + verb + options).toList();
    SortedSet<String> output = Cli.output(List.of("schemas inspect"), node);
    Cli.output(commands, data.getParent()).forEach(line -> output.add(line.replace(options, "")));
    facts.once("registry-output.txt", output);

    ConsoleApi console = new ConsoleApi(node, "");
    facts.once(
        "registry-console.txt",
        console.fields(List.of("GET /api/schemas", "GET /api/schemas/subject?name=orders-value")));
    facts.soon(
        "registry-metrics.txt",
        () ->
            console.metrics().stream()
                .filter(line -> line.matches("\\w*(registry|schema).*"))
                .toList());
  }

  @Override
  public void close() {
    node.close();
  }
}
