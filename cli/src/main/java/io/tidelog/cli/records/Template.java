package io.tidelog.cli.records;

import io.tidelog.cli.terminal.CommandException;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The format of {@code --template}: text with placeholders such as <code>{value.status}</code>. */
final class Template implements RecordFormat {
  /** Other braces are text, so that a template can write JSON. */
  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([A-Za-z]+(?:[.\\[][^{}]+)?)}");

  private final PrintStream out;
  private final List<Function<Consumed, byte[]>> pieces = new ArrayList<>();

  Template(PrintStream out, Display display, String template) {
    this.out = out;
    RecordFields fields = new RecordFields(display, "--template has the unknown placeholder {%s}");
    int plain = 0;
    for (Matcher found = PLACEHOLDER.matcher(template); found.find(); plain = found.end()) {
      addText(template.substring(plain, found.start()));
      pieces.add(fields.named(found.group(1)));
    }
    if (plain == 0) {
      throw CommandException.usage(
          "--template has no placeholder, expected text such as '{offset} {key} {value.status}'");
    }
    String rest = template.substring(plain);
    addText(rest.endsWith("\\n") || rest.endsWith("\n") ? rest : rest + "\n");
  }

  @Override
  public void write(Consumed record) {
    pieces.stream().map(piece -> piece.apply(record)).toList().forEach(out::writeBytes);
  }

  private void addText(String text) {
    byte[] bytes = Separator.bytes(text);
    pieces.add(record -> bytes);
  }
}
