package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.util.List;

/**
 * A machine with eight processors and 16 GiB, on which a broker has G1, both compilers and four
 * event loops.
 */
public final class LargeMachine {
  private static final String ASK_THE_LAUNCHER =
      """
      for part in memory native options; do . "$PWD/../cli/src/main/launcher/$part.sh"; done
      app=$PWD java_version=$1 is_cluster=$2
      size_memory() { heap_mib=4096 direct_mib=1024 processors=8; }
      runs_cluster_node() { $is_cluster; }
      set_options
      tune_compiler
      printf '%s\\n' "${options[@]}" -XX:ActiveProcessorCount=8
      """;

  private LargeMachine() {}

  /** The JVM options that the launcher chooses there. */
  public static List<String> options(boolean isCluster) throws IOException {
    Process bash =
        ChildJvm.startLogged(
            List.of(
                "bash",
                "-euc",
                ASK_THE_LAUNCHER,
                "bash",
                "" + Runtime.version().feature(),
                "" + isCluster));
    List<String> options = bash.inputReader(UTF_8).lines().toList();
    assertThat(options).contains("-XX:ActiveProcessorCount=8", "-XX:+UseG1GC");
    return options;
  }
}
