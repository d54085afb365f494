package io.tidelog.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * A server whose process starts differently.
 *
 * @param change gets the server's command and its directory
 */
public record ChangedCommand(Server server, BiConsumer<ProcessBuilder, Path> change)
    implements Server {

  /** The process gets one more environment variable. */
  public static Server withVariable(Server server, String variable, String value) {
    return new ChangedCommand(
        server, (command, directory) -> command.environment().put(variable, value));
  }

  @Override
  public String name() {
    return server.name();
  }

  @Override
  public void prepare(Path directory, int port) throws IOException, InterruptedException {
    server.prepare(directory, port);
  }

  @Override
  public ProcessBuilder command(Path directory, int port) {
    ProcessBuilder command = server.command(directory, port);
    change.accept(command, directory);
    return command;
  }

  @Override
  public Map<String, String> durableTopic() {
    return server.durableTopic();
  }

  @Override
  public Map<String, String> headerTopic() {
    return server.headerTopic();
  }
}
