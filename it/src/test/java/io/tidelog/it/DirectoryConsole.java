package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Compares {@code tidelog console --dir} with what a broker served from the same directory. */
final class DirectoryConsole {
  private final HttpClient http =
      HttpClient.newBuilder().proxy(HttpClient.Builder.NO_PROXY).build();
  private final ObjectMapper json = new ObjectMapper();
  private final String url;
  private final String token;

  private DirectoryConsole(String url, String token) {
    this.url = url;
    this.token = token;
  }

  /** The console must show all topics, records and these groups, and leave every file as it is. */
  static void assertShows(Path data, Served served, List<String> groups) throws Exception {
    Map<Path, String> before = fingerprints(data);
    List<String> command = new ArrayList<>(List.of(ChildJvm.java().toString()));
    command.addAll(ChildJvm.QUICK_STARTUP);
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), "io.tidelog.cli.Tidelog"));
    command.addAll(List.of("console", "--dir", data.toString(), "--listen", "127.0.0.1:0"));
    Process process = ChildJvm.startLogged(command);
    try {
      String line = process.inputReader(StandardCharsets.UTF_8).readLine();
      assertThat(line).startsWith("The console is at http://127.0.0.1:");
      // A temporary directory is private.
      String token =
          process.inputReader(StandardCharsets.UTF_8).readLine().replaceFirst(".* token ", "");
      new DirectoryConsole(line.split(" ")[4], token).compareWith(served, groups);
      process.toHandle().destroy();
      assertThat(process.waitFor()).isZero();
    } finally {
      process.destroyForcibly();
    }
    assertThat(fingerprints(data)).isEqualTo(before);
  }

  private void compareWith(Served served, List<String> groups) throws Exception {
    assertThat(send("GET", "/api/topics").get("topics").findValuesAsText("name"))
        .containsExactlyInAnyOrderElementsOf(served.topics().keySet());
    assertThat(send("GET", "/api/groups").get("groups").findValuesAsText("id")).containsAll(groups);
    assertThat(send("GET", "/api/transactions?open").findValuesAsText("state")).contains("Ongoing");
    for (Map.Entry<String, List<String>> partition : served.records().entrySet()) {
      String[] name = partition.getKey().split("-(?=[0-9]+$)");
      String topic = "/api/topics/" + name[0];
      assertThat(lines(topic + "/records?order=oldest&limit=500&partition=" + name[1]))
          .as(partition.getKey())
          .isEqualTo(partition.getValue().stream().map(DirectoryConsole::shorten).toList());
      String log = topic + "/partitions/" + name[1];
      send("GET", log + "/log");
      if (!partition.getValue().isEmpty()) {
        String offset = partition.getValue().get(0).split(" ")[0];
        send("GET", log + "/lookup?offset=" + offset);
        send("GET", log + "/batch?offset=" + offset);
      }
    }
    String verify = "/api/topics/transacted/partitions/0/verify";
    send("POST", verify);
    Awaitility.await()
        .until(() -> !send("GET", verify).get("state").asText().equalsIgnoreCase("running"));
    assertThat(send("GET", verify).get("findings")).isEmpty();
  }

  /** Leaves out the leader epoch and the headers of a line of {@link Served}. */
  private static String shorten(String line) {
    return line.replaceFirst(" epoch -?[0-9]+", "").replaceFirst("(?s) headers .*", "");
  }

  private List<String> lines(String path) throws Exception {
    List<String> lines = new ArrayList<>();
    String cursor = "";
    JsonNode page;
    do {
      page = send("GET", path + "&bytes=1000000" + cursor);
      for (JsonNode record : page.get("records")) {
        if (!record.get("kind").asText().equals("control")) {
          lines.add(
              "%s %s %s key %s value %s"
                  .formatted(
                      record.get("offset").asText(),
                      record.get("timestampType").asText(),
                      record.get("timestamp").asText(),
                      latin1(record.path("key")),
                      latin1(record.path("value"))));
        }
      }
      cursor = "&cursor=" + page.path("cursor").asText();
    } while (page.get("remaining").asLong() > 0);
    return lines;
  }

  private static String latin1(JsonNode payload) {
    if (!payload.isObject()) {
      return null;
    }
    byte[] bytes =
        payload.hasNonNull("text")
            ? payload.get("text").asText().getBytes(StandardCharsets.UTF_8)
            : Base64.getDecoder().decode(payload.get("base64").asText());
    return new String(bytes, StandardCharsets.ISO_8859_1);
  }

  private JsonNode send(String method, String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(url + path))
            .method(method, HttpRequest.BodyPublishers.noBody())
            .header("Authorization", "Bearer " + token)
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(path + ": " + response.body()).isBetween(200, 202);
    return json.readTree(response.body());
  }

  /** The modification time of every file and directory, and the hash of every file. */
  private static Map<Path, String> fingerprints(Path data) throws Exception {
    Map<Path, String> fingerprints = new TreeMap<>();
    try (Stream<Path> all = Files.walk(data)) {
      for (Path path : all.toList()) {
        byte[] bytes = Files.isDirectory(path) ? new byte[0] : Files.readAllBytes(path);
        String hash = HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(bytes));
        fingerprints.put(path, Files.getLastModifiedTime(path) + " " + hash);
      }
    }
    return fingerprints;
  }
}
