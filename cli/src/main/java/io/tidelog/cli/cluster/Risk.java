package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.CommandException;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A reason not to stop, remove or erase a node.
 *
 * @param reason a name for programs
 * @param detail sentences that also say what to do
 * @param isByDesign whether it is downtime that stays when all other nodes are healthy
 */
record Risk(String reason, String detail, boolean isByDesign) {
  static Risk unknown(String detail) {
    return new Risk("unknown", detail, false);
  }

  /** Ends the command if there is a risk. */
  static void requireNone(List<Risk> risks) {
    if (!risks.isEmpty()) {
      throw CommandException.failed(details(risks));
    }
  }

  static String details(List<Risk> risks) {
    return risks.stream().map(Risk::detail).collect(Collectors.joining(" "));
  }
}
