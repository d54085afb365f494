package io.tidelog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import java.util.List;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary;

/**
 * Runs test classes in a JUnit run of their own, so that a test can check what is left after it.
 */
final class Launch {
  private Launch() {}

  static void passing(int tests, Class<?>... classes) {
    TestExecutionSummary summary = run(classes);
    if (!summary.getFailures().isEmpty()) {
      throw new AssertionError(summary.getFailures().get(0).getException());
    }
    assertThat(summary.getTestsSucceededCount()).isEqualTo(tests);
  }

  static Throwable failure(Class<?> type) {
    List<TestExecutionSummary.Failure> failures = run(type).getFailures();
    assertThat(failures).hasSize(1);
    return failures.get(0).getException();
  }

  private static TestExecutionSummary run(Class<?>... classes) {
    SummaryGeneratingListener listener = new SummaryGeneratingListener();
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(Arrays.stream(classes).map(DiscoverySelectors::selectClass).toList())
                .build(),
            listener);
    return listener.getSummary();
  }
}
