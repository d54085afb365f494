package io.tidelog.released;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Lists what a script can rely on in the {@code tidelog} command, one fact a line. */
final class Cli {
  private static final String SEGMENT = "00000000000000000000";
  private static final Pattern FIELD = Pattern.compile(" (\\w+)=(\"(\\\\.|[^\"\\\\])*\"|\\S*)");

  /** Run on the released directory; {@code DATA} stands for it. */
  private static final List<String> ON_VALID =
      List.of(
          "verify DATA",
          "verify --deep DATA",
          "repair DATA",
          "dump DATA/codecs-0/" + SEGMENT + ".log",
          "dump --batches DATA/transactions-0/" + SEGMENT + ".log",
          "dump DATA/transactions-0/" + SEGMENT + ".log",
          "dump DATA/transactions-0/" + SEGMENT + ".txnindex",
          "dump DATA/codecs-0/" + SEGMENT + ".index DATA/codecs-0/" + SEGMENT + ".timeindex",
          "dump DATA/codecs-0/leader-epoch-checkpoint DATA/codecs-0/partition.metadata",
          "dump DATA/meta.properties DATA/recovery-point-offset-checkpoint",
          "dump DATA/__cluster_metadata-0/" + SEGMENT + ".log",
          "dump DATA/missing.log",
          "explain retention --dir DATA codecs-0",
          "explain compaction --dir DATA compacted-0",
          "explain lso --dir DATA transactions-0",
          "explain offset --dir DATA transactions-0 1",
          "explain bytes DATA/codecs-0/" + SEGMENT + ".log@17",
          "verify --no-such-flag DATA");

  /** Run after one batch was corrupted. */
  private static final List<String> ON_CORRUPT =
      List.of("verify DATA", "repair DATA", "dump DATA/codecs-0/" + SEGMENT + ".log");

  private static final StopRequest NEVER = action -> {};

  private Cli() {}

  /** Every command, and every flag with the number of values that it takes. */
  static SortedSet<String> flags() throws ReflectiveOperationException {
    Method parser =
        Class.forName("io.tidelog.cli.Program")
            .getDeclaredMethod("commandLine", Streams.class, StopRequest.class);
    parser.setAccessible(true);
    SortedSet<String> lines = new TreeSet<>();
    addFlags((CommandLine) parser.invoke(null, streams(new ByteArrayOutputStream()), null), lines);
    return lines;
  }

  private static void addFlags(CommandLine command, SortedSet<String> lines) {
    CommandSpec spec = command.getCommandSpec();
    List<String> required = new ArrayList<>();
    for (OptionSpec option : spec.options()) {
      for (String name : option.names()) {
        lines.add(spec.qualifiedName() + " " + name + " takes " + option.arity().max());
      }
      if (option.required()) {
        required.add(option.longestName());
      }
    }
    lines.add(spec.qualifiedName() + " requires " + required);
    spec.positionalParameters()
        .forEach(parameter ->
            lines.add(
                "%s argument %s takes %s"
                    .formatted(spec.qualifiedName(), parameter.index(), parameter.arity())));
    command.getSubcommands().values().forEach(subcommand -> addFlags(subcommand, lines));
  }

  /** The exit codes and output fields of the offline tools. Corrupts the directory. */
  static SortedSet<String> output(Path data) throws IOException {
    SortedSet<String> lines = new TreeSet<>();
    Function<String, List<String>> inData = word -> List.of(word.replace("DATA", data.toString()));
    for (String command : ON_VALID) {
      addOutput("valid: ", command, inData, lines);
    }
    Path segment = data.resolve("codecs-0/" + SEGMENT + ".log");
    byte[] bytes = Files.readAllBytes(segment);
    bytes[100] ^= 1;
    Files.write(segment, bytes);
    for (String command : ON_CORRUPT) {
      addOutput("corrupt: ", command, inData, lines);
    }
    return lines;
  }

  /** The exit codes and output fields of commands in which {@code DATA} stands for a directory. */
  static SortedSet<String> output(List<String> commands, Path data) throws IOException {
    SortedSet<String> lines = new TreeSet<>();
    for (String command : commands) {
      addOutput("", command, word -> List.of(word.replace("DATA", data.toString())), lines);
    }
    return lines;
  }

  /** The exit codes and output fields of commands that talk to this node, run in this order. */
  static SortedSet<String> output(List<String> commands, Node node) throws IOException {
    SortedSet<String> lines = new TreeSet<>();
    for (String command : commands) {
      addOutput(
          "",
          command + " BROKER",
          word -> word.equals("BROKER") ? node.clientOptions() : List.of(word),
          lines);
    }
    return lines;
  }

  /** Runs a command that must succeed. */
  static String run(String... arguments) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    assertThat(Tidelog.run(streams(out), NEVER, arguments))
        .as("%s: %s", List.of(arguments), out)
        .isZero();
    return out.toString(UTF_8);
  }

  /**
   * Runs a command twice, the second time with {@code --json}. {@code NAME} stands for a name that
   * differs between the two, so that both can create or delete it.
   */
  private static void addOutput(
      String state, String command, Function<String, List<String>> expand, SortedSet<String> lines)
      throws IOException {
    for (String line : List.of(command, command + " --json")) {
      ByteArrayOutputStream out = new ByteArrayOutputStream();
      List<String> arguments = new ArrayList<>();
      for (String word :
          line.replace("NAME", line.equals(command) ? "first" : "second").split(" ", -1)) {
        arguments.addAll(expand.apply(word));
      }
      String prefix = state + line + " -> ";
      lines.add(
          prefix
              + "exit code "
              + Tidelog.run(streams(out), NEVER, arguments.toArray(String[]::new)));
      for (String printed : out.toString(UTF_8).lines().toList()) {
        if (line.endsWith("--json")) {
          JsonNode row = new ObjectMapper().readTree(printed);
          addFields(prefix + row.path("kind").asText(), row, lines);
        } else if (printed.matches(" *[\\w-]+ \\w+=.*")) {
          String type = printed.strip().split(" ")[0];
          for (Matcher field = FIELD.matcher(printed); field.find(); ) {
            lines.add(prefix + type + " " + field.group(1) + "=");
          }
        }
      }
    }
  }

  /** The path and type of each value in a JSON document. */
  static void addFields(String path, JsonNode node, SortedSet<String> lines) {
    if (node.isObject()) {
      node.fieldNames()
          .forEachRemaining(name -> addFields(path + "." + name, node.get(name), lines));
    } else if (node.isArray()) {
      node.forEach(element -> addFields(path + "[]", element, lines));
    } else {
      lines.add(path + " " + node.getNodeType());
    }
  }

  static Streams streams(OutputStream out) {
    return new Streams(
        InputStream.nullInputStream(),
        new PrintStream(out, true, UTF_8),
        System.err,
        Streams.ErrorOutput.REDIRECTED);
  }
}
