package io.tidelog.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Renders a command's help as a man page in roff. */
final class ManPage {
  /** The launcher reads these, so the commands' model does not know them. */
  private static final String[][] ENVIRONMENT = {
    {"JAVA_HOME", "The Java to use, version 25 or later. A package with a runtime ignores it."},
    {"TIDELOG_HEAP", "The maximum heap size, as for -Xmx (default: by the machine or container)."},
    {"TIDELOG_JAVA_OPTS", "Extra JVM options, separated by spaces."},
    {"CLASSPATH", "Extra jars, after those in the package's libs directory."},
    {"TIDELOG_CLASS_ARCHIVES", "create (the default), use (never create any) or off."},
    {"XDG_CACHE_HOME", "Class archives go to its tidelog subdirectory (default: ~/.cache)."}
  };

  private final StringBuilder roff = new StringBuilder();

  private ManPage() {}

  /** The page's name, such as {@code tidelog-topics-create}. */
  static String name(CommandSpec command) {
    return command.qualifiedName("-");
  }

  /** The subcommands that the help lists, without aliases. */
  static List<CommandSpec> subcommands(CommandSpec command) {
    return command.subcommands().values().stream()
        .map(CommandLine::getCommandSpec)
        .distinct()
        .filter(subcommand -> !subcommand.usageMessage().hidden())
        .toList();
  }

  static String of(CommandSpec command) {
    ManPage page = new ManPage();
    page.write(command);
    return page.roff.toString();
  }

  private void write(CommandSpec command) {
    String title = escape(name(command).toUpperCase(Locale.ROOT));
    roff.append(".TH ").append(title).append(" 1 \"\" Tidelog \"Tidelog Manual\"\n.nh\n.ad l\n");
    section("NAME");
    line(name(command) + " - " + summary(command));
    section("SYNOPSIS");
    line(command.commandLine().getHelp().synopsis(0).strip().replaceAll("\\s+", " "));
    section("DESCRIPTION");
    paragraphs(lines(command.usageMessage().description()));
    writeArguments(command);
    if (!subcommands(command).isEmpty()) {
      section("COMMANDS");
      subcommands(command).forEach(below -> item(name(below) + "(1)", summary(below)));
    }
    writeFooter(lines(command.usageMessage().footer()));
    if (command.parent() == null) {
      section("ENVIRONMENT");
      for (String[] variable : ENVIRONMENT) {
        item(variable[0], variable[1]);
      }
      section("EXIT STATUS");
      command.usageMessage().exitCodeList().forEach(this::item);
    } else {
      section("SEE ALSO");
      line(name(command.parent()) + "(1)");
    }
  }

  private void writeArguments(CommandSpec command) {
    List<ArgSpec> arguments = new ArrayList<>(command.positionalParameters());
    arguments.addAll(command.options());
    arguments.removeIf(ArgSpec::hidden);
    section("OPTIONS");
    for (ArgSpec argument : arguments) {
      String label = argument.paramLabel();
      if (argument instanceof OptionSpec option) {
        label = String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + label);
      }
      item(label, String.join(" ", lines(argument.description())));
    }
  }

  private void writeFooter(List<String> footer) {
    List<String> notes = footer.stream().takeWhile(line -> !line.startsWith("Example")).toList();
    if (!String.join("", notes).isBlank()) {
      section("NOTES");
      paragraphs(notes);
    }
    if (notes.size() < footer.size()) {
      section("EXAMPLES");
      paragraphs(footer.subList(notes.size() + 1, footer.size()));
    }
  }

  private static String summary(CommandSpec command) {
    List<String> description = lines(command.usageMessage().description());
    return String.join(" ", description.stream().takeWhile(line -> !line.isBlank()).toList());
  }

  /** Help texts are format strings. */
  private static List<String> lines(String[] texts) {
    return String.join("\n", texts).replace("%n", "\n").replace("%%", "%").lines().toList();
  }

  /** An indented line is an example or a table row, and keeps its layout. */
  private void paragraphs(List<String> lines) {
    boolean isBreakDue = false;
    for (String line : lines) {
      if (line.isBlank()) {
        isBreakDue = true;
        continue;
      }
      roff.append(isBreakDue ? ".PP\n" : "");
      isBreakDue = false;
      boolean isVerbatim = line.startsWith(" ");
      roff.append(isVerbatim ? ".nf\n" : "");
      line(line);
      roff.append(isVerbatim ? ".fi\n" : "");
    }
  }

  private void section(String title) {
    roff.append(".SH ").append(title).append('\n');
  }

  private void item(String label, String text) {
    roff.append(".TP\n\\fB").append(escape(label)).append("\\fR\n");
    line(text);
  }

  private void line(String text) {
    // A leading period would start a request.
    roff.append(text.startsWith(".") ? "\\&" : "").append(escape(text)).append('\n');
  }

  /** Keeps roff from turning hyphens and quotes into characters that a shell does not accept. */
  private static String escape(String text) {
    return text.replace("\\", "\\e")
        .replace("-", "\\-")
        .replace("'", "\\(aq")
        .replace("`", "\\(ga")
        .replace("~", "\\(ti");
  }
}
