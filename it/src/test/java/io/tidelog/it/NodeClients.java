package io.tidelog.it;

import java.nio.file.Path;
import java.util.List;

/** The Node clients that ./dev has installed. */
public final class NodeClients {
  static final Path DIRECTORY = Path.of("target", "node").toAbsolutePath();

  private NodeClients() {}

  /**
   * The command that runs a program of {@code src/test/node}; ./dev copies it beside the clients.
   */
  public static List<String> command(String program) {
    return List.of("node", DIRECTORY.resolve(program).toString());
  }
}
