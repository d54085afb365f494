package io.tidelog.cli.backup;

import io.tidelog.backup.client.Fetcher;
import io.tidelog.backup.client.Notes;
import io.tidelog.backup.write.ClientBackup;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import java.io.IOException;
import java.util.List;
import java.util.Set;
import picocli.CommandLine.Option;

/** The checks of the last copy before a switch. */
final class FinalRound {
  /** A cut takes milliseconds, so it alone would miss a slow producer. */
  private static final long WATCH_MS = 2000;

  @Option(
      names = "--final",
      description =
          "The last copy before a switch. It implies --strict, and fails if any client still uses its topics.")
  private boolean isFinal;

  @Option(
      names = "--without-acls",
      description = "With --final: accept that the source's ACLs cannot be read.")
  private boolean skipsAcls;

  @Option(
      names = "--allow-incomplete",
      description = "With --final: accept that topics, configs or offsets cannot be read.")
  private boolean allowsIncomplete;

  @Option(
      names = "--strict",
      description =
          "Fail unless the user can read all selected topics, their configs and the offsets of all groups.")
  private boolean isStrict;

  boolean isStrict() {
    return isStrict;
  }

  /** Call it after the survey and after the point, because the source can change between them. */
  void requireReadable(ClientBackup backup) throws IOException {
    boolean mustBeWhole = isStrict || (isFinal && !allowsIncomplete);
    List<String> unreadable = mustBeWhole ? backup.findUnreadable() : List.of();
    if (!unreadable.isEmpty()) {
      throw CommandException.failed(
          "The copy is incomplete. %s Fix that and repeat the command, leave a topic out with --exclude, or %s to copy without these parts."
              .formatted(String.join(" ", unreadable), consent()));
    }
  }

  private String consent() {
    if (!isStrict) {
      return "add --allow-incomplete";
    }
    return isFinal && !allowsIncomplete
        ? "replace --strict with --allow-incomplete"
        : "omit --strict";
  }

  boolean isSet() {
    return isFinal;
  }

  /** Call it if the ACLs could not be read. */
  void requireConsentToLackAcls(Output output) {
    if (isFinal && !skipsAcls) {
      throw CommandException.failed(
          "The source's ACLs cannot be read, so the new cluster would not have its rules. If the reason above is a permission, grant it. Otherwise add --without-acls, and protect the new cluster yourself.");
    } else if (!isFinal) {
      output.note("The source's ACLs cannot be read, so --final will need --without-acls.");
    }
  }

  /** A rule that was meant to close the source would close the new cluster too. */
  static void listChangedAcls(Set<String> first, Set<String> last, Output output) {
    Notes notes = new Notes();
    last.stream()
        .filter(acl -> !first.contains(acl))
        .forEach(acl ->
            notes.add(
                "These ACLs were added since the first copy, and apply to the new cluster too",
                acl));
    first.stream()
        .filter(acl -> !last.contains(acl))
        .forEach(acl ->
            notes.add(
                "These ACLs were removed since the first copy, and the new cluster lacks them too",
                acl));
    notes.sentences().forEach(output::note);
  }

  /** Throws unless the source has stayed idle since the last point. */
  static void requireUnused(ClientBackup backup, Output output) throws IOException {
    output.flush();
    Fetcher.pause(WATCH_MS - backup.millisSincePoint());
    List<String> activity = backup.activitySincePoint();
    if (!activity.isEmpty()) {
      throw CommandException.failed(
          "The point is not final. %s Stop these clients, wait until their sessions and transactions have timed out, and repeat the command. Leave a topic that you do not need out with --exclude."
              .formatted(String.join(" ", activity)));
    }
    output.note(
        "The point is final: nothing was written since, and no copied group has committed or has members.");
  }
}
