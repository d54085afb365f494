package io.tidelog.cli;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;
import picocli.AutoComplete;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** {@code tidelog completion}. */
@Command(
    name = "completion",
    description = {
      "Print a script that completes commands and options in a shell.",
      "",
      "Load it in ~/.bashrc or ~/.zshrc. Loading a saved copy is faster.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog completion bash > ~/.local/share/bash-completion/completions/tidelog",
      "  tidelog completion zsh > ~/.tidelog.zsh    # and in ~/.zshrc: source ~/.tidelog.zsh"
    })
@NullMarked
final class CompletionCommand implements Callable<Integer> {
  private final Streams streams;
  private final Supplier<CommandLine> program;

  @Parameters(paramLabel = "SHELL", description = "bash or zsh.")
  private String shell = "";

  /**
   * @param program supplies the parser with all commands
   */
  CompletionCommand(Streams streams, Supplier<CommandLine> program) {
    this.streams = streams;
    this.program = program;
  }

  /** One script serves both shells: in zsh it turns on the emulation of bash's completion. */
  static String script(CommandLine program) {
    return AutoComplete.bash("tidelog", program);
  }

  @Override
  public Integer call() {
    if (!List.of("bash", "zsh").contains(shell)) {
      throw CommandException.usage("the shell is \"%s\", expected bash or zsh".formatted(shell));
    }
    streams.out().print(script(program.get()));
    return ExitCode.OK;
  }
}
