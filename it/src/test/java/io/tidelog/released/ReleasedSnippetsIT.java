package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The Java snippets of the manual of 0.8, in a frame that has the variables that they assume. Only
 * imports and ellipses are removed. The programs of connect.md use no type of Tidelog.
 */
class ReleasedSnippetsIT {
  private static final String CLASS_PATH = System.getProperty("java.class.path");

  /** These never end, or need a container or an installed Kafka. */
  private static final List<String> ONLY_COMPILED =
      List.of("uplink.poll", "KafkaShareConsumer", "KafkaContainer", "/var/lib/kafka");

  @TempDir Path work;

  @Test
  void the_snippets_compile() throws IOException {
    compile();
  }

  @Test
  @Tag("long")
  void the_snippets_that_are_statements_run() throws Exception {
    compile();
    Path output = work.resolve("output");
    Process process =
        new ProcessBuilder(
                ChildJvm.java().toString(), "-cp", work + File.pathSeparator + CLASS_PATH, "Frame")
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      int status = process.waitFor();
      assertThat(Files.readString(output)).contains("order-1=2 books", "All snippets have run.");
      assertThat(status).isZero();
    } finally {
      process.destroyForcibly();
    }
  }

  private void compile() throws IOException {
    String recorded = String.join("\n", Release.V0_8.lines("snippets.txt"));
    List<String> snippets = Stream.of(recorded.split("(?m)^--- ", -1)).skip(1).toList();
    assertThat(snippets).hasSize(26);
    StringBuilder classes = new StringBuilder();
    StringBuilder calls = new StringBuilder();
    for (int i = 0; i < snippets.size(); i++) {
      String[] pageAndCode = snippets.get(i).split("\n", 2);
      String code = pageAndCode[1].replaceAll("(?m)^import .*|…", "").strip();
      if (code.startsWith("@") || code.startsWith("public class")) {
        code += code.endsWith(")") ? " class Annotated {}" : "";
      } else {
        if (ONLY_COMPILED.stream().noneMatch(code::contains)) {
          calls.append("new Snippet%d().run();%n".formatted(i));
        }
        code = "void run() throws Exception {%n%s%n}".formatted(code);
      }
      String frame = pageAndCode[0].endsWith("library.md") ? "Library" : "Application";
      classes.append("class Snippet%d extends %s {%n%s%n}%n".formatted(i, frame, code));
    }
    String frame = Files.readString(Release.ROOT.resolve("snippet-frame.txt"));
    Path source = Files.writeString(work.resolve("Frame.java"), frame.formatted(calls, classes));
    ByteArrayOutputStream errors = new ByteArrayOutputStream();
    int status =
        ToolProvider.getSystemJavaCompiler()
            .run(null, null, errors, "-proc:none", "-cp", CLASS_PATH, source.toString());
    assertThat(status).as("%s", errors.toString(StandardCharsets.UTF_8)).isZero();
  }
}
