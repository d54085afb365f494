package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the commands from a page of the manual. */
final class Page {
  private Page() {}

  /** The contents of all {@code sh} blocks between this heading and the next one of any level. */
  static String commands(Path page, String heading) throws IOException {
    StringBuilder commands = new StringBuilder();
    String fence = null;
    boolean isInSection = false;
    for (String line : Files.readAllLines(page)) {
      if (line.strip().startsWith("```")) {
        fence = fence == null ? line : null;
      } else if (fence == null && line.matches("#+ .*")) {
        isInSection = line.replaceFirst("#+ ", "").equals(heading);
      } else if (isInSection && fence != null && fence.strip().equals("```sh")) {
        // A block in a list is indented.
        commands.append(line.substring(Math.min(fence.indexOf('`'), line.length()))).append('\n');
      }
    }
    assertThat(commands).as("the commands under \"%s\" in %s", heading, page).isNotBlank();
    return commands.toString();
  }
}
