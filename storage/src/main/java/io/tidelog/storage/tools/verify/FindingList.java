package io.tidelog.storage.tools.verify;

import io.tidelog.storage.scan.CorruptLogException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects findings. Keeps only the first findings of each kind in each file and counts the rest,
 * so that a file full of garbage costs little memory. An unreadable file is reported once. Not
 * thread-safe.
 */
final class FindingList {
  /** This many findings of one kind are reported individually. */
  static final int MOST_OF_A_KIND = 100;

  private final List<Finding> findings = new ArrayList<>();
  private final Map<Group, Omitted> groups = new HashMap<>();

  private record Group(Path file, FindingKind kind) {}

  private static final class Omitted {
    private int told;
    private long omitted;
    private long position;
  }

  void add(Finding finding) {
    Omitted group =
        groups.computeIfAbsent(new Group(finding.file(), finding.kind()), first -> new Omitted());
    if (finding.kind() == FindingKind.UNREADABLE && group.told > 0) {
      return;
    }
    if (group.told < MOST_OF_A_KIND) {
      group.told++;
      findings.add(finding);
      return;
    }
    if (group.omitted == 0) {
      group.position = finding.position();
    }
    group.omitted++;
  }

  /** Adds a finding with the position and message of an exception. */
  void add(FindingKind kind, CorruptLogException damage) {
    String sentence = damage.getMessage();
    String prefix = damage.file() + " at byte " + damage.position() + ": ";
    String text = sentence.startsWith(prefix) ? sentence.substring(prefix.length()) : sentence;
    int split = text.indexOf(", expected ");
    add(
        Finding.of(
            kind,
            damage.file(),
            damage.position(),
            split < 0 ? text : text.substring(0, split),
            split < 0 ? "a valid entry" : text.substring(split + ", expected ".length())));
  }

  /** Adds the findings of another list, including its counts of omitted ones. */
  void add(FindingList others) {
    others.findings.forEach(this::add);
    others.groups.forEach((group, counted) -> {
      Omitted mine = groups.get(group);
      if (counted.omitted > 0) {
        mine.position = mine.omitted == 0 ? counted.position : mine.position;
        mine.omitted += counted.omitted;
      }
    });
  }

  /** Returns the kept findings, plus one summary for each group of omitted ones. */
  List<Finding> all() {
    List<Finding> all = new ArrayList<>(findings);
    groups.forEach((group, counted) -> {
      if (counted.omitted > 0) {
        all.add(
            Finding.of(
                group.kind,
                group.file,
                counted.position,
                counted.omitted + " more findings like the previous " + counted.told,
                "none"));
      }
    });
    return all;
  }
}
