package io.tidelog.cli.terminal;

import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** A command and its subcommands, before picocli has reflected on them. */
@NullMarked
public record CommandFamily(Object parent, List<Object> subcommands) {
  /** The same, with more subcommands. */
  public CommandFamily with(Object... more) {
    return new CommandFamily(parent, Stream.concat(subcommands.stream(), Stream.of(more)).toList());
  }

  /** A parser with only the subcommand of this name, or with all if none has it. */
  public CommandLine commandLine(String name) {
    List<Object> named =
        subcommands.stream()
            .filter(one -> one.getClass().getAnnotation(Command.class).name().equals(name))
            .toList();
    CommandLine parser = new CommandLine(parent);
    (named.isEmpty() ? subcommands : named).forEach(parser::addSubcommand);
    return parser;
  }
}
