package io.tidelog.cli;

import io.tidelog.cli.terminal.Streams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Writes the man pages and the completion script of a package from the commands' own model. */
public final class ShellSupport {
  private ShellSupport() {}

  /**
   * Writes the files.
   *
   * @param args the package's {@code share} directory
   */
  public static void main(String[] args) throws IOException {
    Path share = Path.of(args[0]);
    CommandLine program =
        Program.commandLine(Streams.ofProcess(Streams.ErrorOutput.REDIRECTED), action -> {});
    writePages(program.getCommandSpec(), Files.createDirectories(share.resolve("man/man1")));
    Path completions = Files.createDirectories(share.resolve("bash-completion/completions"));
    Files.writeString(completions.resolve("tidelog"), CompletionCommand.script(program));
  }

  private static void writePages(CommandSpec command, Path directory) throws IOException {
    Files.writeString(directory.resolve(ManPage.name(command) + ".1"), ManPage.of(command));
    for (CommandSpec subcommand : ManPage.subcommands(command)) {
      writePages(subcommand, directory);
    }
  }
}
