package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.registry.store.Nodes;
import io.tidelog.schemas.Decoded;
import io.tidelog.schemas.SchemaFile;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registry;
import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Real clients on Tidelog's registry, and on a real Apicurio registry. The programs {@code
 * schemas.mjs} and {@code schemas.py} hold the values below in their own languages' types.
 */
@Tag("long")
class SchemaRegistryIT {
  private static final Path SCHEMAS = Path.of("src/test/resources/schemas").toAbsolutePath();
  private static final String APICURIO = "apicurio-registry-app-3.3.3";

  private static final Map<String, String> VALUES =
      Map.of(
          "avro",
          """
          {"id":9007199254740993,"customer":{"name":"Zoë 🌊","age":null},"status":"FAILED",\
          "note":"a \\"b\\"\\n","code":-9223372036854775808,"payment":{"shop.Cash":{"change":-5}},\
          "total":-12.50,"day":"2024-05-31","at":"2024-05-31T12:00:00.123456Z","opens":"08:30:00",\
          "token":"123e4567-e89b-12d3-a456-426614174000","raw":"AP+A","hash":"AQI=",\
          "stock":{"north":[1,2],"south":[]},"weight":1.5,"share":0.1,"gift":true}\
          """,
          "json",
          """
          {"id":9007199254740991,"customer":{"name":"Zoë 🌊","age":null},"code":"x",\
          "stock":{"north":[1,2.5]}}\
          """,
          "protobuf",
          """
          {"id":"-9007199254740993","serial":"18446744073709551615",\
          "customer":{"name":"Zoë 🌊","age":0},"status":"FAILED","cash":-5,"raw":"AP+A",\
          "lines":{"first":{"sku":"A-1","count":-2}},"flags":{"7":true},\
          "changes":["1","-9223372036854775808"],"placed_at":"2024-05-31T12:00:00.123Z",\
          "took":"-1.5s","note":"hi","extra":{"list":[1.5,null,"x"]},"share":0.1,\
          "zone":4294967295,"gift":false}\
          """,
          "nested",
          """
          {"sku":"A-1","count":2}\
          """);

  @TempDir static Path directory;
  private static Process registry;
  private static String url;
  private static RegistryNode own;

  @BeforeAll
  static void start() throws Exception {
    Prerequisite.SERIALIZERS.require();
    try (Stream<Path> files = Files.walk(SCHEMAS)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        try (InputStream in = Files.newInputStream(file)) {
          copy(in, SCHEMAS.relativize(file).toString());
        }
      }
    }
    for (String type : List.of("duration", "struct", "timestamp", "wrappers")) {
      String name = "google/protobuf/" + type + ".proto";
      try (InputStream in = SchemaRegistryIT.class.getResourceAsStream("/" + name)) {
        copy(in, "include/" + name);
      }
    }
    run(
        List.of("protoc", "-I.", "-Iinclude", "--include_imports"),
        "--descriptor_set_out=shop.descriptors",
        "--python_out=.",
        "shop/order.proto",
        "shop/customer.proto");

    Path archive = Path.of("target/apicurio", APICURIO + "-all.tar.gz").toAbsolutePath();
    run(List.of("tar", "xzf", archive.toString()));
    Path log = directory.resolve("registry.log");
    registry =
        new ProcessBuilder(
                ChildJvm.java().toString(),
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-Dquarkus.http.host=127.0.0.1",
                "-Dquarkus.http.port=0",
                "-Dquarkus.management.host=127.0.0.1",
                "-Dquarkus.management.port=0",
                "-jar",
                "quarkus-run.jar")
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    Matcher listening = Pattern.compile("Listening on: (http://127.0.0.1:\\d+)\\D").matcher("");
    await()
        .atMost(Duration.ofMinutes(2))
        .pollInSameThread()
        .until(() -> listening.reset(Files.readString(log)).find());
    url = listening.group(1) + "/apis/ccompat/v7";
    own = RegistryNode.start(directory.resolve("data"));
  }

  @AfterAll
  static void stop() throws InterruptedException, IOException {
    if (own != null) {
      own.close();
    }
    if (registry != null) {
      registry.destroyForcibly().waitFor();
    }
  }

  private static void copy(InputStream in, String name) throws IOException {
    Files.createDirectories(directory.resolve(name).getParent());
    Files.copy(in, directory.resolve(name));
  }

  private static List<String> run(List<String> program, String... arguments) throws Exception {
    List<String> command = new ArrayList<>(program);
    command.addAll(List.of(arguments));
    Path out = directory.resolve("out");
    Path errors = directory.resolve("errors");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectOutput(out.toFile())
            .redirectError(errors.toFile());
    builder.environment().put("no_proxy", "127.0.0.1");
    Process process = builder.start();
    if (!process.waitFor(2, TimeUnit.MINUTES)) {
      process.destroyForcibly().waitFor();
    }
    assertThat(process.exitValue()).as("%s: %s", command, Files.readString(errors)).isZero();
    return Files.readAllLines(out);
  }

  private static void requireNodeSerializers() {
    Prerequisite.NODE.require();
    assumeTrue(
        Files.exists(Path.of("target/node/serializers/installed.json")),
        "needs the Node serializers, which ./dev test installs");
  }

  @Test
  void the_node_client_and_tidelog_read_each_others_records() throws Exception {
    requireNodeSerializers();
    exchange("node", NodeClients.command("schemas.mjs"), List.copyOf(VALUES.keySet()));
  }

  /** Debian's version has the old form of message indexes. It can read only the first message. */
  @Test
  void the_python_client_and_tidelog_read_each_others_records() throws Exception {
    Prerequisite.PYTHON_CLIENTS.require();
    String program = Path.of("src/test/python/schemas.py").toAbsolutePath().toString();
    exchange(
        "python", List.of("/usr/bin/python3", "-B", program), List.of("avro", "json", "protobuf"));
  }

  @Test
  void each_client_evolves_its_formats_and_gets_the_documented_errors() throws Exception {
    Path newPython = Path.of("target/python/bin/python").toAbsolutePath();
    assumeTrue(
        Files.exists(newPython),
        "needs the Python client from conda-forge, which ./dev test installs with micromamba");
    requireNodeSerializers();
    Prerequisite.PYTHON_CLIENTS.require();
    String python = Path.of("src/test/python/registry.py").toAbsolutePath().toString();
    String classPath =
        Path.of("target/flink").toAbsolutePath() + "/*:" + System.getProperty("java.class.path");
    for (List<String> program :
        List.of(
            List.of(newPython.toString(), "-B", python),
            List.of("/usr/bin/python3", "-B", python),
            NodeClients.command("registry.mjs"),
            List.of(ChildJvm.java().toString(), "-ea", "-cp", classPath, "JavaClient.java"))) {
      assertThat(run(program, own.server().url(), directory.toString())).endsWith("ok");
    }
  }

  @Test
  void apicurio_differs_only_where_the_table_explains_it() throws IOException {
    List<String> wrong = new ArrayList<>();
    int subjects = 0;
    for (CompatibilityIT.Change change : CompatibilityIT.changes()) {
      List<Boolean> verdicts = new ArrayList<>();
      for (String level : List.of("BACKWARD", "FORWARD")) {
        String subject = "change" + subjects++;
        RegistryNode.send(
            url, "POST", "/subjects/" + subject + "/versions", change.request(change.before()));
        RegistryNode.send(
            url, "PUT", "/config/" + subject, Nodes.object().put("compatibility", level));
        try {
          verdicts.add(
              RegistryNode.send(
                      url,
                      "POST",
                      "/compatibility/subjects/" + subject + "/versions/latest",
                      change.request(change.after()))
                  .body()
                  .path("is_compatible")
                  .asBoolean());
        } catch (IOException serverError) {
          verdicts.add(null);
        }
      }
      String verdict =
          verdicts.contains(null)
              ? "ERROR"
              : CompatibilityIT.verdictOf(verdicts.get(0), verdicts.get(1));
      if (!verdict.equals(change.apicurio())) {
        wrong.add(change + ": " + verdict);
      }
    }
    assertThat(wrong).as(String.join("\n", wrong)).isEmpty();
  }

  private static void exchange(String client, List<String> program, List<String> readable)
      throws Exception {
    exchange(own.server().url(), client, program, readable);
    exchange(url, client, program, readable);
  }

  private static void exchange(
      String url, String client, List<String> program, List<String> readable) throws Exception {
    Map<String, ByteBuffer> written = new HashMap<>();
    for (String line : run(program, "write", url, directory.toString())) {
      String[] words = line.split(" ", 2);
      written.put(words[0], ByteBuffer.wrap(Base64.getDecoder().decode(words[1])));
    }
    assertThat(written.keySet()).isEqualTo(VALUES.keySet());
    SchemaSource source = Registry.of(Map.of(Registry.URL, url)).orElseThrow();
    try (Schemas schemas = new Schemas(List.of(source), InstantSource.system())) {
      written.forEach((name, bytes) -> assertDecodes(schemas.decode(bytes, null), name));
      List<String> encoded = new ArrayList<>();
      for (String name : readable) {
        byte[] bytes =
            schemas
                .encoder(
                    client + "-" + name + "-value",
                    SchemaSource.LATEST,
                    name.equals("nested") ? "shop.Refund.Line" : null)
                .encode(VALUES.get(name).getBytes(UTF_8));
        encoded.add(name + " " + Base64.getEncoder().encodeToString(bytes));
      }
      Files.write(directory.resolve("encoded"), encoded);
      assertThat(schemas.decode(ByteBuffer.allocate(6).putInt(1, 9999), null).error())
          .endsWith("it is not in the registry at " + url);
    }
    assertThat(run(program, "read", url, directory.toString())).isEqualTo(readable);
    assertTheTextOfTheSchemaAgrees(written);
  }

  /** The clients register descriptors, and a file has to be parsed. */
  private static void assertTheTextOfTheSchemaAgrees(Map<String, ByteBuffer> written)
      throws SchemaException {
    SchemaFile file = SchemaFile.read(directory.resolve("shop/order.proto"), null);
    Schemas none = new Schemas(List.of(), InstantSource.system());
    for (String name : List.of("protobuf", "nested")) {
      assertDecodes(none.decode(written.get(name), file), name);
    }
  }

  private static void assertDecodes(Decoded decoded, String name) {
    assertThat(decoded.error()).as(name).isNull();
    assertThat(new String(decoded.json(), UTF_8)).isEqualTo(VALUES.get(name));
  }
}
