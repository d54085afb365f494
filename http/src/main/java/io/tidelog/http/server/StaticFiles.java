package io.tidelog.http.server;

import io.tidelog.http.HttpException;
import io.tidelog.http.Reply;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/** The page, its scripts and its styles, from the class path. Thread-safe. */
final class StaticFiles {
  static final String PREFIX = "/static/";

  private static final String OWN = "io/tidelog/console/web/";
  private static final String PAGE = "index.html";
  private static final String IMPORT_MAP = "<script type=\"importmap\">";
  private static final String PREACT = "META-INF/preact/";
  private static final String UPLOT = "META-INF/uplot/";
  private static final Map<String, String> LIBRARIES =
      Map.of(
          "lib/preact.js", PREACT + "preact.mjs",
          "lib/hooks.js", PREACT + "hooks.mjs",
          "lib/htm.js", "META-INF/resources/_static/htm/3.1.1/dist/htm.module.js",
          "lib/uplot.js", UPLOT + "uPlot.esm.js",
          "lib/uplot.css", UPLOT + "uPlot.min.css");
  private static final Map<String, String> TYPES =
      Map.of(
          "html", "text/html; charset=utf-8",
          "js", "text/javascript; charset=utf-8",
          "css", "text/css; charset=utf-8",
          "svg", "image/svg+xml");

  /** No dot but the extension's, so a name cannot leave the directory. */
  private static final Pattern NAME =
      Pattern.compile("([\\w-]{1,64}/){0,4}[\\w-]{1,64}\\.(js|css|svg)");

  private final Map<String, Reply> loaded = new ConcurrentHashMap<>();

  /**
   * The file at this path. Every path outside {@link #PREFIX} gets the page, which routes itself.
   *
   * @param knownTag the If-None-Match header, or null
   */
  Reply get(String rawPath, String knownTag) throws IOException {
    boolean isFile = rawPath.startsWith(PREFIX);
    String name = isFile ? rawPath.substring(PREFIX.length()) : PAGE;
    if (isFile && !NAME.matcher(name).matches()) {
      throw missing();
    }
    Reply file = loaded.get(name);
    if (file == null) {
      file = load(name);
      loaded.put(name, file);
    }
    return file.headers().get("ETag").equals(knownTag)
        ? new Reply(304, file.headers(), new byte[0], null)
        : file;
  }

  private static Reply load(String name) throws IOException {
    byte[] bytes;
    String resource = LIBRARIES.getOrDefault(name, OWN + name);
    try (InputStream in = StaticFiles.class.getClassLoader().getResourceAsStream(resource)) {
      if (in == null) {
        throw missing();
      }
      bytes = in.readAllBytes();
    }
    Reply file =
        Reply.bytes(TYPES.get(name.substring(name.lastIndexOf('.') + 1)), bytes)
            .withHeader("ETag", "\"" + sha256(bytes) + "\"")
            .withHeader("Cache-Control", "no-cache");
    return name.equals(PAGE) ? file.withHeader(SecurityHeaders.POLICY, policyOf(bytes)) : file;
  }

  private static String policyOf(byte[] page) {
    // A browser hashes the script after it has normalized the line ends.
    String html = new String(page, StandardCharsets.UTF_8).replace("\r\n", "\n");
    int start = html.indexOf(IMPORT_MAP) + IMPORT_MAP.length();
    String script = html.substring(start, html.indexOf("</script>", start));
    return SecurityHeaders.pagePolicy(sha256(script.getBytes(StandardCharsets.UTF_8)));
  }

  private static String sha256(byte[] bytes) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("SHA-256").digest(bytes));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every JDK has SHA-256", e);
    }
  }

  private static HttpException missing() {
    return HttpException.notFound("There is no such file.");
  }
}
