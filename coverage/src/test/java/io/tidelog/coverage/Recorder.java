package io.tidelog.coverage;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jacoco.agent.rt.RT;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.engine.discovery.ClassNameFilter;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.TagFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;

/**
 * Runs in a test JVM under JaCoCo's agent. It writes a file for each test class, with a JaCoCo
 * session for each method that passes. A class's setup counts for its first method.
 */
final class Recorder implements TestExecutionListener {
  private final Path directory;
  private final Set<Path> written = new HashSet<>();
  private boolean hasMethodFailed;
  private boolean hasAnyFailed;

  private Recorder(Path directory) {
    this.directory = directory;
  }

  /** Takes the directory for the files, and a regular expression for the names of the classes. */
  public static void main(String[] arguments) throws IOException {
    Recorder recorder = new Recorder(Files.createDirectories(Path.of(arguments[0])));
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(
                    DiscoverySelectors.selectClasspathRoots(
                        Set.of(Path.of("target", "test-classes"))))
                .filters(
                    ClassNameFilter.includeClassNamePatterns(arguments[1]),
                    TagFilter.excludeTags("long"))
                .configurationParameter("junit.jupiter.execution.timeout.default", "10m")
                .build(),
            recorder);
    System.exit(recorder.hasAnyFailed ? 1 : 0);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    if (result.getStatus() == TestExecutionResult.Status.FAILED) {
      System.err.println("FAILED " + test.getUniqueId());
      result.getThrowable().ifPresent(Throwable::printStackTrace);
      hasMethodFailed = true;
      hasAnyFailed = true;
    }
    List<UniqueId.Segment> id = test.getUniqueIdObject().getSegments();
    if (Set.of("method", "test-template", "test-factory")
        .contains(id.get(id.size() - 1).getType())) {
      RT.getAgent().setSessionId(test.getUniqueId());
      byte[] session = RT.getAgent().getExecutionData(true);
      if (!hasMethodFailed) {
        append(directory.resolve(id.get(1).getValue() + ".exec"), session);
      }
      hasMethodFailed = false;
    }
  }

  private void append(Path file, byte[] session) {
    try {
      if (written.add(file)) {
        Files.write(file, session);
      } else {
        Files.write(file, session, StandardOpenOption.APPEND);
      }
    } catch (IOException e) {
      hasAnyFailed = true;
      throw new UncheckedIOException(e);
    }
  }
}
