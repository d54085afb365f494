package io.tidelog.coverage;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.regex.Pattern;
import org.pitest.classinfo.ClassName;
import org.pitest.classpath.ClassloaderByteArraySource;
import org.pitest.mutationtest.engine.MutationDetails;
import org.pitest.mutationtest.engine.gregor.GregorMutater;
import org.pitest.mutationtest.engine.gregor.config.Mutator;

/** One change by PIT to the code that deletes, truncates, acknowledges or hides records. */
record Mutant(String module, MutationDetails details) {
  private static final Pattern TARGETS =
      Pattern.compile(
          String.join(
              "|",
              "storage/(append|config|epoch|heal|log|loss|move|replica|tier|txn|view)/.*",
              "storage/(compaction|retention|recovery|producer)/.*",
              "(replication|handler/produce)/.*",
              "healing/(EndSearch|HealingRound|LostRangeTag|ReplicaReader|RestoreSource)",
              "storage/(segment/(Segment|SegmentSwap|TxnIndex)|scan/TornWrite)",
              "storage/store/(CompactionRun|InterruptedMoves|Removal|RetentionPass)",
              "replica/(FollowerReplica|HighWatermarkWaiter|LeaderReplica|Pruning|SoleReplica)",
              "tiered/log/(AbandonedSegments|DeletedTopics|Deleter|TierPlanner)"));
  private static final List<String> MUTATORS =
      List.of(
          "NEGATE_CONDITIONALS",
          "CONDITIONALS_BOUNDARY",
          "MATH",
          "INCREMENTS",
          "VOID_METHOD_CALLS");
  private static final Pattern IGNORED_CALLS = Pattern.compile("Logger::|::addSuppressed");

  /** All mutants, shuffled. The order depends only on their names and the seed. */
  static List<Mutant> shuffled(long seed) throws IOException {
    List<Mutant> mutants = new ArrayList<>();
    for (String module : TestJvm.MODULES) {
      Path root = TestJvm.classes(module).resolve("io/tidelog");
      for (Path file : TestJvm.tree(root)) {
        String name = root.relativize(file).toString().replace(".class", "");
        if (file.toString().endsWith(".class")
            && TARGETS.matcher(name.replaceFirst("[$].*", "")).matches()) {
          withPit(module, pit -> pit.findMutations(ClassName.fromString("io/tidelog/" + name)))
              .stream()
              .filter(details -> !IGNORED_CALLS.matcher(details.getDescription()).find())
              .forEach(details -> mutants.add(new Mutant(module, details)));
        }
      }
    }
    mutants.sort(
        Comparator.comparingLong(
            mutant -> new SplittableRandom((seed << 32) + mutant.name().hashCode()).nextLong()));
    return mutants;
  }

  /** The class, method, line, instruction and mutator. */
  String name() {
    String mutator = details.getMutator();
    return details.getClassName().getNameWithoutPackage()
        + "."
        + details.getMethod()
        + ":"
        + details.getLineNumber()
        + ":"
        + details.getFirstIndex()
        + ":"
        + mutator.substring(mutator.lastIndexOf('.') + 1).replace("Mutator", "");
  }

  byte[] originalClass() throws IOException {
    return Files.readAllBytes(fileIn(TestJvm.classes(module)));
  }

  void writeTo(Path classes) throws IOException {
    Files.createDirectories(fileIn(classes).getParent());
    byte[] bytes = withPit(module, pit -> pit.getMutation(details.getId()).getBytes());
    Files.write(fileIn(classes), bytes);
  }

  private Path fileIn(Path classes) {
    return classes.resolve(details.getClassName().asInternalName() + ".class");
  }

  private static <T> T withPit(String module, Function<GregorMutater, T> work) throws IOException {
    List<URL> urls = new ArrayList<>();
    for (String entry : TestJvm.classPath(module)) {
      urls.add(new File(entry).toURI().toURL());
    }
    try (URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new))) {
      return work.apply(
          new GregorMutater(
              new ClassloaderByteArraySource(loader),
              method -> true,
              Mutator.fromStrings(MUTATORS)));
    }
  }
}
