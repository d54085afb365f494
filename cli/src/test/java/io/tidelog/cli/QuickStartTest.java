package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.terminal.Streams;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class QuickStartTest {
  @ParameterizedTest
  @CsvSource({
    "topics list --json, topics list",
    "cluster up, cluster up",
    "produce list, produce",
    "help groups reset, groups reset help"
  })
  void the_parser_has_only_the_commands_that_are_named(String line, String built) {
    Streams streams = Streams.ofProcess(Streams.ErrorOutput.REDIRECTED);

    assertThat(below(Program.parser(streams, _ -> {}, List.of(line.split(" ")))))
        .containsExactly(built.split(" "));
  }

  private static Stream<String> below(CommandLine command) {
    return command.getSubcommands().values().stream()
        .flatMap(one -> Stream.concat(Stream.of(one.getCommandName()), below(one)));
  }

  @Test
  void an_unknown_command_is_compared_with_all_others() {
    assertThat(CommandRun.of("topics", "descibe").err()).contains("Did you mean", "describe");
    assertThat(CommandRun.of("help", "topics", "x").err()).contains("list, create, describe");
    assertThat(CommandRun.of("help", "x").err()).contains("init, serve");
  }

  @Test
  void every_copied_class_of_picocli_has_stack_maps_that_the_jvm_accepts(@TempDir Path directory)
      throws Exception {
    Path program = directory.resolve("program.jar");
    Path both = directory.resolve("both.jar");
    try (ZipOutputStream jar = new ZipOutputStream(Files.newOutputStream(program))) {
      jar.putNextEntry(new ZipEntry("own"));
    }
    Path picocli =
        Path.of(CommandLine.class.getProtectionDomain().getCodeSource().getLocation().toURI());

    ArchivableParser.main(new String[] {program.toString(), picocli.toString(), both.toString()});

    try (ZipFile jar = new ZipFile(both.toFile());
        var loader = new URLClassLoader(new URL[] {both.toUri().toURL()}, null)) {
      assertThat(jar.stream().map(ZipEntry::getName)).startsWith("own").hasSizeGreaterThan(200);
      for (ZipEntry entry : jar.stream().skip(1).toList()) {
        assertThat(ByteBuffer.wrap(jar.getInputStream(entry).readAllBytes()).getInt(4))
            .isEqualTo(52);
        Class.forName(entry.getName().replace(".class", "").replace('/', '.'), true, loader);
      }
    }
  }
}
