package io.tidelog.coverage;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs test methods in a JVM of their own, until the first one fails or hangs. */
final class FirstFailure implements TestExecutionListener {
  /** A method may take three times as long as when it was recorded, plus this. */
  private static final long SLACK_MS = 20_000;

  private final CompletableFuture<Outcome> outcome = new CompletableFuture<>();

  /** The outcome, and the name of the test that decided it, or another explanation. */
  record Result(Outcome outcome, String detail) {}

  /** The modules run in the order of their first tests. Empty if all tests pass. */
  static Optional<Result> among(List<RecordedMethod> tests, List<Path> overrides, Path log)
      throws IOException, InterruptedException {
    Path file = TestJvm.OUTPUT.resolve("outcome");
    for (String module : tests.stream().map(RecordedMethod::module).distinct().toList()) {
      List<String> arguments =
          new ArrayList<>(List.of(FirstFailure.class.getName(), file.toString()));
      for (RecordedMethod test : tests) {
        if (test.module().equals(module)) {
          arguments.addAll(
              List.of(test.id(), test.name(), Long.toString(3 * test.durationMs() + SLACK_MS)));
        }
      }
      Files.deleteIfExists(file);
      int exitCode = TestJvm.run(module, overrides, arguments, log);
      if (!Files.exists(file)) {
        return Optional.of(new Result(Outcome.ERROR, "exit code " + exitCode));
      }
      List<String> lines = Files.readAllLines(file);
      if (!lines.isEmpty()) {
        return Optional.of(new Result(Outcome.valueOf(lines.get(0)), lines.get(1)));
      }
    }
    return Optional.empty();
  }

  /** Takes the file for the failure, and then each test's id, name and limit in milliseconds. */
  public static void main(String[] arguments) throws IOException {
    Launcher launcher = LauncherFactory.create();
    List<String> failure = List.of();
    for (int i = 1; i < arguments.length && failure.isEmpty(); i += 3) {
      Outcome outcome =
          new FirstFailure().run(launcher, arguments[i], Long.parseLong(arguments[i + 2]));
      if (outcome != Outcome.SURVIVED) {
        failure = List.of(outcome.name(), arguments[i + 1]);
      }
    }
    Files.write(Path.of(arguments[0]), failure);
    ProcessHandle.current().descendants().forEach(ProcessHandle::destroyForcibly);
    // A mutant can hang a shutdown hook too.
    Runtime.getRuntime().halt(0);
  }

  private Outcome run(Launcher launcher, String id, long limitMs) {
    new Thread(
            () -> {
              try {
                launcher.execute(
                    LauncherDiscoveryRequestBuilder.request()
                        .selectors(DiscoverySelectors.selectUniqueId(id))
                        .build(),
                    this);
                outcome.complete(Outcome.SURVIVED);
              } catch (RuntimeException | Error e) {
                e.printStackTrace();
                outcome.complete(Outcome.ERROR);
              }
            },
            "main")
        .start();
    return outcome.completeOnTimeout(Outcome.TIMED_OUT, limitMs, TimeUnit.MILLISECONDS).join();
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      Throwable failure = result.getThrowable().orElseThrow();
      System.err.println("FAILED " + test.getUniqueId());
      failure.printStackTrace();
      // AssertJ has the cause only in its message.
      boolean isTimeout =
          Stream.iterate(failure, Objects::nonNull, Throwable::getCause)
              .anyMatch(cause -> cause.toString().contains("TimeoutException"));
      outcome.complete(isTimeout ? Outcome.TIMED_OUT : Outcome.KILLED);
    }
  }
}
