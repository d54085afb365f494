package io.tidelog.tidy;

import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A node gets its monotonic clock and its threads from {@code Platform}, so that the simulation can
 * run it on one thread. {@link ArrowsTest} has the same rule for the wall clock.
 */
@Tag("check")
class TimeAndThreadsArePassedInTest {
  private static final Pattern DIRECT_USE =
      Pattern.compile(
          String.join(
              "|",
              "\\bSystem(\\.|::)(nanoTime|currentTimeMillis)",
              "\\b(Time|Platform)\\.SYSTEM\\b",
              "\\b(new|extends) (Kafka)?(Thread|Timer|SystemTimer|MultiThreadedEventProcessor)\\b",
              "\\b(new|extends) \\w*ThreadPoolExecutor\\b",
              "\\b(Executors|ForkJoinPool)\\.",
              "\\bThread(\\.sleep|::new)",
              "\\.(orTimeout|completeOnTimeout|delayedExecutor|parallelStream)\\("));

  private static final Pattern COMMENT = Pattern.compile("(?s)/\\*.*?\\*/|\\s//[^\\n]*");

  private static final String SOURCE = "it is the real implementation, or chooses it";
  private static final String SOCKETS = "it serves real sockets, which a simulation replaces";
  private static final String LOG_RATE = "it only limits the rate of log lines";
  private static final String PLUGINS = "it waits for plugins, which no simulation has";
  private static final String NOT_A_NODE = "it runs in a tool or in the caller of the library";

  /** The classes that may use the system directly, and why. */
  private static final Map<String, String> EXEMPT =
      Map.ofEntries(
          entry("storage/runtime/SystemPlatform", SOURCE),
          entry("storage/runtime/Scheduler", SOURCE),
          entry("storage/runtime/ThreadScheduler", SOURCE),
          entry("faults/MovableClock", SOURCE),
          entry("faults/ClockScheduler", SOURCE),
          entry("faults/Waiting", NOT_A_NODE),
          entry("storage/runtime/QueuedLogger", NOT_A_NODE),
          entry("cluster/KraftNode", SOURCE),
          entry("protocol/RequestFaults", LOG_RATE),
          entry("security/acl/AuditLog", LOG_RATE),
          entry("handler/txn/LateRequests", LOG_RATE),
          entry("security/acl/PluginHost", PLUGINS),
          entry("security/acl/PluginThreads", PLUGINS),
          entry("net/LoopThreads", SOCKETS),
          entry("net/WriteWatcher", SOCKETS),
          entry("handler/SaslApis", SOCKETS),
          entry("handler/ControllerDispatcher", SOCKETS),
          entry("security/auth/Workers", SOCKETS),
          entry("security/auth/SignedTokens", SOCKETS),
          entry("cluster/net/RequestSender", SOCKETS),
          entry("cluster/net/HostNames", SOCKETS),
          entry("cluster/fetch/FetcherThread", SOCKETS),
          entry("cluster/raft/RaftNode", SOCKETS),
          entry("cluster/controller/BrokerSessions", SOCKETS),
          entry("broker/node/Authorization", "it waits for a plugin, which has its own threads"),
          entry("coordinator/group/GroupServices", "Kafka's group coordinator needs its own pool"),
          entry("broker/node/OfflineCredentials", NOT_A_NODE),
          entry("backup/client/Fetcher", NOT_A_NODE),
          entry("backup/client/Retries", NOT_A_NODE),
          entry("backup/restore/Download", NOT_A_NODE),
          entry("backup/write/ClientBackup", NOT_A_NODE),
          entry("objectstore/StallTimeouts", SOCKETS),
          entry("library/WritableDirectory", NOT_A_NODE),
          entry("library/RecordReader", NOT_A_NODE));

  @Test
  void only_the_listed_classes_use_the_system_clock_or_create_threads() throws IOException {
    Set<String> users = new TreeSet<>();
    for (String module :
        List.of(
            "storage",
            "network",
            "broker",
            "inspect",
            "objectstore",
            "backup",
            "tiered",
            "cluster")) {
      Path root = Path.of("..", module, "src/main/java/io/tidelog");
      try (Stream<Path> files = Files.walk(root)) {
        for (Path file : files.filter(each -> each.toString().endsWith(".java")).toList()) {
          if (usesSystem(Files.readString(file))) {
            users.add(root.relativize(file).toString().replace(".java", ""));
          }
        }
      }
    }

    assertThat(users).containsExactlyInAnyOrderElementsOf(EXEMPT.keySet());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "f(System::nanoTime)",
        "new Thread(work)",
        "Executors.newCachedThreadPool()",
        "future.orTimeout(1, SECONDS)",
        "Time.SYSTEM.milliseconds()"
      })
  void a_direct_use_is_noticed_in_code_but_not_in_a_comment(String code) {
    assertThat(usesSystem(code)).isTrue();
    assertThat(usesSystem("/** " + code + " */ int x; // " + code)).isFalse();
  }

  private static boolean usesSystem(String source) {
    return DIRECT_USE.matcher(COMMENT.matcher(source).replaceAll("")).find();
  }
}
