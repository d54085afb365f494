package io.tidelog.cli.verify;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Findings that are printed as one entry. Notes of one kind are grouped by directory, or by data
 * directory if many partitions have them. Warnings and damage are grouped only if there are many
 * and they have no offsets. Lost offsets are never grouped.
 *
 * @param place the directory that holds their files
 * @param findings at least one
 */
record Together(Path place, List<Finding> findings) {
  private static final int MANY = 10;

  private record Key(FindingKind kind, Path place) {}

  /** Sorts findings into such groups, which come in the order of their first ones. */
  static Collection<Together> of(List<Finding> all) {
    Set<FindingKind> frequent = kindsWithMany(all, finding -> finding);
    Set<FindingKind> widespread = kindsWithMany(all, Together::folder);
    Map<Object, Together> groups = new LinkedHashMap<>();
    for (Finding finding : all) {
      FindingKind kind = finding.kind();
      Path folder = folder(finding);
      Path place = widespread.contains(kind) && isOfPartition(folder) ? parent(folder) : folder;
      boolean isOneOfMany =
          (finding.severity() == Severity.NOTE && kind != FindingKind.OFFSETS_GIVEN_UP)
              || (finding.offsets().isEmpty() && frequent.contains(kind));
      groups
          .computeIfAbsent(
              isOneOfMany ? new Key(kind, place) : finding,
              first -> new Together(place, new ArrayList<>()))
          .findings
          .add(finding);
    }
    return groups.values();
  }

  private static Set<FindingKind> kindsWithMany(List<Finding> all, Function<Finding, ?> what) {
    Set<FindingKind> kinds = EnumSet.noneOf(FindingKind.class);
    all.stream()
        .collect(groupingBy(Finding::kind, mapping(what, toSet())))
        .forEach((kind, different) -> {
          if (different.size() > MANY) {
            kinds.add(kind);
          }
        });
    return kinds;
  }

  private static boolean isOfPartition(Path folder) {
    return PartitionFolder.parse(String.valueOf(folder.getFileName())).isPresent();
  }

  private static Path folder(Finding finding) {
    return parent(finding.file());
  }

  private static Path parent(Path path) {
    return path.getParent() == null ? path : path.getParent();
  }

  Finding first() {
    return findings.get(0);
  }

  Set<Path> files() {
    return findings.stream().map(Finding::file).collect(toSet());
  }

  /** What the files and folders hold; nothing for what is gone by now. */
  long bytes(Disk disk) {
    return files().stream().mapToLong(file -> bytes(disk, file)).sum();
  }

  private static long bytes(Disk disk, Path path) {
    try {
      if (!disk.isDirectory(path)) {
        return disk.sizeBytes(path);
      }
      return disk.list(path).stream().mapToLong(name -> bytes(disk, path.resolve(name))).sum();
    } catch (IOException gone) {
      return 0;
    }
  }
}
