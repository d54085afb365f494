package io.tidelog.it.matrix;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.cli.Tidelog;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Runs {@link LoginAttempt}s with a command-line client: kcat, Kafka's tools or tidelog. */
final class CommandLineLogins {
  private static final int WAIT_SECONDS = 60;

  private CommandLineLogins() {}

  public static void main(String[] arguments) throws Exception {
    Path file = Path.of(arguments[1]);
    for (LoginAttempt attempt : new ObjectMapper().readValue(file.toFile(), LoginAttempt[].class)) {
      Path configs = file.resolveSibling(attempt.name() + ".properties");
      String outcome;
      try {
        String value =
            switch (arguments[0]) {
              case "kcat" -> withKcat(attempt, write(configs, attempt.librdkafka()));
              case "kafka_tools" -> withKafkaTools(attempt, write(configs, attempt.java()));
              default -> withTidelog(attempt, write(configs, attempt.java()));
            };
        outcome = "consumed " + value.strip();
      } catch (Exception | AssertionError e) {
        outcome = "failed " + e.toString().replace('\n', ' ');
      }
      System.out.println("attempt " + attempt.name() + " " + outcome);
    }
    // A tool whose login failed may leave a thread behind.
    System.exit(0);
  }

  private static String write(Path file, Map<String, String> configs) throws IOException {
    List<String> lines =
        configs.entrySet().stream().map(e -> e.getKey() + "=" + e.getValue()).toList();
    return Files.write(file, lines).toString();
  }

  private static String withKcat(LoginAttempt attempt, String configs) throws Exception {
    kcat(attempt, configs, attempt.name(), "-P");
    return kcat(attempt, configs, "", "-C", "-c", "1");
  }

  private static String kcat(LoginAttempt attempt, String configs, String input, String... mode)
      throws Exception {
    List<String> command =
        new ArrayList<>(
            List.of("kcat", "-F", configs, "-b", attempt.bootstrap(), "-t", attempt.topic()));
    command.addAll(List.of(mode));
    Path out = Path.of(configs + ".out");
    Path err = Path.of(configs + ".err");
    Process kcat =
        new ProcessBuilder(command)
            .redirectInput(Files.writeString(Path.of(configs + ".in"), input + "\n").toFile())
            .redirectOutput(out.toFile())
            .redirectError(err.toFile())
            .start();
    if (!kcat.waitFor(WAIT_SECONDS, TimeUnit.SECONDS) || kcat.exitValue() != 0) {
      kcat.destroyForcibly();
      throw new IOException(Files.readString(err));
    }
    return Files.readString(out);
  }

  private static String withKafkaTools(LoginAttempt attempt, String configs) throws Exception {
    String[] common = {
      "--bootstrap-server",
      attempt.bootstrap(),
      "--command-config",
      configs,
      "--topic",
      attempt.topic()
    };
    KafkaTool.of("TopicCommand", common).followedBy("--describe").run();
    KafkaTool.of("ConsoleProducer", common)
        .followedBy("--sync")
        .reading(attempt.name() + "\n")
        .run();
    return KafkaTool.of("consumer.ConsoleConsumer", common)
        .followedBy("--from-beginning", "--max-messages", "1")
        .run();
  }

  private static String withTidelog(LoginAttempt attempt, String configs) throws IOException {
    tidelog(attempt, configs, "produce");
    return tidelog(attempt, configs, "consume", "--count=1");
  }

  private static String tidelog(LoginAttempt attempt, String configs, String... command)
      throws IOException {
    List<String> args = new ArrayList<>(List.of(command));
    args.addAll(
        List.of(
            attempt.topic(),
            "--timeout=" + WAIT_SECONDS,
            "--bootstrap-server=" + attempt.bootstrap(),
            "--command-config=" + configs));
    ByteArrayOutputStream output = new ByteArrayOutputStream();
    PrintStream print = new PrintStream(output, true, UTF_8);
    InputStream input = new ByteArrayInputStream(attempt.name().getBytes(UTF_8));
    Streams streams = new Streams(input, print, print, Streams.ErrorOutput.REDIRECTED);
    if (Tidelog.run(streams, action -> {}, args.toArray(String[]::new)) != ExitCode.OK) {
      throw new IOException(output.toString(UTF_8));
    }
    return output.toString(UTF_8);
  }
}
