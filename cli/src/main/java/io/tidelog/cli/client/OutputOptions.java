package io.tidelog.cli.client;

import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Streams;
import picocli.CommandLine.Option;

/** The {@code --json} option. */
public final class OutputOptions {
  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  /** The output in the format that the option and the kind of standard output select. */
  public Output open(Streams streams) {
    return new Output(streams, json);
  }
}
