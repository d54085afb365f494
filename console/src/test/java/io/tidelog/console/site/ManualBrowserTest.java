package io.tidelog.console.site;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tidelog.console.testing.Browser;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** The manual as {@code ./dev docs} builds it, below a path prefix on a plain file server. */
@Tag("long")
class ManualBrowserTest {
  private static final Path CHECKOUT = Path.of("..");
  private static final String PREFIX = "/tidelog/";
  private static final int NEAR_THE_TOP = 3;
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html", "js", "text/javascript", "css", "text/css", "svg", "image/svg+xml");

  @RegisterExtension static final Browser browser = Browser.shared();

  @TempDir static Path directory;
  private static HttpServer server;
  private static String site;

  private record Build(int exitCode, String output) {}

  @BeforeAll
  @Timeout(value = 10, unit = TimeUnit.MINUTES)
  static void buildAndServe() throws Exception {
    Process node = new ProcessBuilder("../.ci/require-node").start();
    String nodeIsMissing = node.errorReader().readLine();
    assumeTrue(node.waitFor() == 0, nodeIsMissing);
    assumeTrue(
        Files.exists(CHECKOUT.resolve("site/node_modules/installed.json")),
        "needs VitePress, which ./dev test installs");
    Build build = build(CHECKOUT, directory.resolve("tidelog"));
    assertThat(build.exitCode()).as(build.output()).isZero();
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(PREFIX, ManualBrowserTest::sendFile);
    server.start();
    site = "http://127.0.0.1:" + server.getAddress().getPort() + PREFIX;
  }

  @AfterAll
  static void stop() {
    if (server != null) {
      server.stop(0);
    }
  }

  /** The browser also lists a request that has failed. */
  @AfterEach
  void no_request_has_left_the_server() {
    assertThat(strings("return performance.getEntriesByType('resource').map((it) => it.name)"))
        .allMatch(address -> address.startsWith(site));
  }

  static List<Arguments> names() {
    return Sample.oneOf(
        List.of(
            arguments("NOT_ENOUGH_REPLICAS", "docs/operate/troubleshooting.html"),
            arguments("retention.ms", "docs/operate/retention.html"),
            arguments("retention.ms", "docs/reference/configuration.html"),
            arguments("sendfile", "docs/internals/how-the-log-works.html")));
  }

  @ParameterizedTest
  @MethodSource("names")
  void a_search_for_a_name_leads_to_its_page(String name, String page) {
    open("");
    browser.click("#local-search button");
    browser.type("#localsearch-input", name);
    browser.await(
        "the results for the whole name",
        () ->
            strings("return [...document.querySelectorAll('mark')].map((it) => it.textContent)")
                .contains(name));
    browser.screenshot("search-" + name);

    List<String> results =
        strings("return [...document.querySelectorAll('a.result')].map((it) => it.pathname)");
    assertThat(results.stream().distinct().limit(NEAR_THE_TOP)).contains(PREFIX + page);
    browser.click("a.result[href^='" + PREFIX + page + "']");

    awaitPage(page);
    browser.awaitText("main", name);
  }

  @ParameterizedTest
  @CsvSource({
    "messages not deleted after retention, docs/operate/retention.html",
    "how do consumer groups work, docs/develop/connect.html",
    "rename topic, docs/operate/administration.html",
    "too many open files, docs/reference/limits.html"
  })
  void a_question_in_a_beginners_words_leads_to_its_answer(String question, String page) {
    open("");
    browser.click("#local-search button");
    browser.type("#localsearch-input", question);

    browser.await(
        page + " near the top",
        () ->
            strings("return [...document.querySelectorAll('a.result')].map((it) => it.pathname)")
                .stream()
                .distinct()
                .limit(NEAR_THE_TOP)
                .anyMatch((PREFIX + page)::equals));
  }

  @Test
  void the_navigation_has_each_page_that_the_manual_lists() {
    open("docs/");
    String links = "return [...document.querySelectorAll('%s a')].map((it) => it.pathname)";

    assertThat(strings(links.formatted(".VPSidebar")))
        .isNotEmpty()
        .containsAll(strings(links.formatted("main table")));
    browser.click(".VPSidebar a[href$='install.html']");
    awaitPage("docs/start/install.html");
  }

  static List<Arguments> pages() {
    return Sample.oneOf(
        List.of(
            arguments("home", ""),
            arguments("contents", "docs/"),
            arguments("task", "docs/operate/cluster.html"),
            arguments("table", "docs/reference/configuration.html#topic-configs"),
            arguments("figures", "docs/internals/how-the-log-works.html")));
  }

  @ParameterizedTest
  @MethodSource("pages")
  void a_page_fits_a_phone_and_links_to_no_missing_file(String name, String page) {
    open(page);
    browser.screenshot(name);
    browser.narrow();

    assertThat(browser.script("return document.documentElement.scrollWidth <= innerWidth"))
        .isEqualTo(true);
    assertThat(strings("return [...document.links].map((it) => it.origin + it.pathname)"))
        .filteredOn(address -> address.startsWith(site.replace(PREFIX, "/")))
        .isNotEmpty()
        .allSatisfy(address -> assertThat(fileAt(address.replaceFirst(".*?:\\d+", ""))).exists());
  }

  @Test
  void a_broken_link_fails_the_build_and_the_anchors_are_githubs(@TempDir Path checkout)
      throws Exception {
    for (String page :
        List.of("CHANGELOG.md", "SECURITY.md", "examples/README.md", "docs/README.md")) {
      Files.createDirectories(checkout.resolve(page).getParent());
      Files.writeString(checkout.resolve(page), "# 0.8: `acks=all`, or a_b\n# Same\n# Same\n");
    }
    Files.writeString(
        checkout.resolve("README.md"),
        """
        [right](CHANGELOG.md#08-acksall-or-a_b) [right](docs/README.md#same-1) [right](examples)
        [wrong](docs/absent.md) [wrong](docs/README.md#same-2) [wrong](#same) [wrong](Absent.java)
        ![wrong](https://example.invalid/a.png)
        """);

    Build build = build(checkout, checkout.resolve("site"));

    assertThat(build.exitCode()).isNotZero();
    assertThat(checkout.resolve("site")).doesNotExist();
    assertThat(build.output())
        .contains(
            """
            README.md has broken links:
              docs/absent.md: no such file
              docs/README.md#same-2: no such heading
              #same: no such heading
              Absent.java: no such file
              https://example.invalid/a.png: the site loads nothing from other hosts
            """);
  }

  private static Build build(Path checkout, Path output) throws Exception {
    Path log = Files.createTempFile(directory, "build", ".log");
    ProcessBuilder builder =
        new ProcessBuilder("../site/build", checkout.toString(), output.toString())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().putAll(Map.of("SITE_BASE", PREFIX, "SITE_SOURCES", "", "NO_COLOR", "1"));
    return new Build(builder.start().waitFor(), Files.readString(log));
  }

  private static Path fileAt(String path) {
    return directory.resolve(path.substring(1) + (path.endsWith("/") ? "index.html" : ""));
  }

  private static void sendFile(HttpExchange exchange) throws IOException {
    try (exchange) {
      Path file = fileAt(exchange.getRequestURI().getPath());
      if (!Files.isRegularFile(file)) {
        exchange.sendResponseHeaders(404, -1);
        return;
      }
      String type = TYPES.getOrDefault(file.toString().replaceFirst(".*\\.", ""), "image/png");
      exchange.getResponseHeaders().set("Content-Type", type);
      exchange.sendResponseHeaders(200, 0);
      Files.copy(file, exchange.getResponseBody());
    }
  }

  private static void open(String page) {
    browser.open(site + page);
    browser.script("performance.setResourceTimingBufferSize(10000)");
    browser.await(
        "the page's scripts",
        () -> (Boolean) browser.script("return '__vue_app__' in document.querySelector('#app')"));
  }

  /** The theme names the page in a class of its content. */
  private static void awaitPage(String page) {
    browser.find("main ." + (PREFIX + page).replace(".html", "").replace('/', '_'));
  }

  private static List<String> strings(String script) {
    return ((List<?>) browser.script(script)).stream().map(String.class::cast).toList();
  }
}
