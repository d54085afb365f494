package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A clone that a release began is continued. */
class ReleasedCloneIT {
  static List<Release> releases() {
    return Release.V0_6.andLatest();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void the_second_round_gives_what_it_gave_in_the_release(Release release, @TempDir Path directory)
      throws Exception {
    ClonedNode files = new ClonedNode(release.extract(ClonedNode.ZIP, directory));

    assertThat(files.runFinalRound()).contains("point=2 ");

    Cli.run("verify", "--deep", files.copy());
    assertThat(files.served()).isEqualTo(release.lines("clone-served.txt"));
  }
}
