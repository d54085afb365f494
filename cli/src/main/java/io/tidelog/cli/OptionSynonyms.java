package io.tidelog.cli;

import java.util.List;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/**
 * Lets every command take both spellings of an option. Picocli's own aliases would put the shorter
 * name into the usage line and the longer one into errors, whichever the manual uses.
 */
final class OptionSynonyms {
  private static final Map<String, String> SYNONYMS =
      Map.of("--apply", "--execute", "--execute", "--apply", "--dir", "--data", "--data", "--dir");

  private OptionSynonyms() {}

  static void addTo(CommandLine command) {
    command.getSubcommands().values().forEach(OptionSynonyms::addTo);
    CommandSpec spec = command.getCommandSpec();
    spec.preprocessor((stack, parsed, option, info) -> {
      respell(stack, spec);
      return false;
    });
  }

  /** The stack has the first argument last. */
  private static void respell(List<String> stack, CommandSpec command) {
    for (int i = stack.lastIndexOf("--") + 1; i < stack.size(); i++) {
      String name = stack.get(i).split("=", 2)[0];
      String synonym = SYNONYMS.get(name);
      if (synonym != null && command.optionsMap().containsKey(synonym)) {
        stack.set(i, synonym + stack.get(i).substring(name.length()));
      }
    }
  }
}
