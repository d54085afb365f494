package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.Disk;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.tools.explain.ByteExplanation;
import io.tidelog.storage.tools.explain.FileKind;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog explain bytes}. */
@Command(
    name = "bytes",
    description = {"Show which field of a batch, index entry or line a byte belongs to.", ""},
    footer = {"", "Example:", "  tidelog explain bytes data/orders-0/00000000000000000000.log@17"})
public final class ExplainBytesCommand implements Callable<Integer> {
  private final Disk disk;
  private final Streams streams;

  @Parameters(
      index = "0",
      paramLabel = "FILE@POSITION",
      description = "A file in a data directory and a byte position, counted from 0.")
  private String place;

  @Option(
      names = "--show-secrets",
      description = "Print the value of a metadata record, which may hold a password.")
  private boolean showsSecrets;

  @Mixin private Presentation presentation;

  public ExplainBytesCommand(Disk disk, Streams streams) {
    this.disk = disk;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    return Reading.exitCodeOf(this::explain);
  }

  private int explain() throws IOException {
    int at = place.lastIndexOf('@');
    if (at <= 0) {
      throw wrong();
    }
    Path file = Path.of(place.substring(0, at));
    try {
      return explain(file, Long.parseLong(place.substring(at + 1)));
    } catch (NumberFormatException notANumber) {
      throw wrong();
    } catch (IndexOutOfBoundsException noSuchByte) {
      throw CommandException.usage(noSuchByte.getMessage());
    }
  }

  private CommandException wrong() {
    return CommandException.usage(
        "\"%s\" is invalid, expected FILE@POSITION such as 00000000000000000000.log@17"
            .formatted(place));
  }

  private int explain(Path file, long position) throws IOException {
    if (disk.isDirectory(file)) {
      throw CommandException.usage(file + " is a directory; pass a file in it");
    }
    ByteExplanation found = ByteExplanation.of(disk, file, position);
    if (presentation.isForReading(streams)) {
      print(found);
    } else {
      presentation.rows(streams).row(row(found));
    }
    return found.damage().isPresent() ? ExitCode.FAILED : ExitCode.OK;
  }

  private void print(ByteExplanation found) {
    PrintStream out = streams.out();
    ByteExplanation.Field field = found.field();
    out.println("Byte %d has the value 0x%02x.".formatted(found.position(), found.octet()));
    Presentation.labelled(out, "File type", found.kind().meaning());
    Presentation.labelled(out, "Part of", found.thing());
    Presentation.labelled(
        out,
        "Field",
        "%s (bytes %d to %d)"
            .formatted(field.name(), field.at(), field.at() + field.sizeBytes() - 1));
    Presentation.labelled(out, "Field value", fieldValue(found));
    Presentation.labelled(out, "Summary", found.summary());
    found.damage().ifPresent(damage -> Presentation.labelled(out, "Corruption", damage));
  }

  private Row row(ByteExplanation found) {
    Row row =
        Row.of("byte")
            .with("position", found.position())
            .with("value", "0x%02x".formatted(found.octet()))
            .with("in", found.thing())
            .with("field", found.field().name())
            .with("fieldAt", found.field().at())
            .with("fieldBytes", found.field().sizeBytes())
            .with("fieldValue", fieldValue(found))
            .with("file", found.kind().meaning())
            .with("summary", found.summary());
    found.damage().ifPresent(damage -> row.with("damage", damage));
    return row;
  }

  private String fieldValue(ByteExplanation found) {
    Path directory = found.file().toAbsolutePath().normalize().getParent();
    boolean isMetadata =
        found.kind() == FileKind.METADATA_SNAPSHOT
            || directory.endsWith(TopicPartition.METADATA.folderName());
    boolean isHidden = isMetadata && !showsSecrets && found.field().name().endsWith(", value");
    return isHidden ? "[hidden]" : found.field().value();
  }
}
