package io.tidelog.coverage;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import org.jacoco.agent.rt.RT;
import org.jacoco.core.analysis.Analyzer;
import org.jacoco.core.analysis.CoverageBuilder;
import org.jacoco.core.analysis.IBundleCoverage;
import org.jacoco.core.analysis.ICounter;
import org.jacoco.core.analysis.ICoverageNode;
import org.jacoco.core.data.ExecutionDataStore;
import org.jacoco.report.DirectorySourceFileLocator;
import org.jacoco.report.FileMultiReportOutput;
import org.jacoco.report.IReportGroupVisitor;
import org.jacoco.report.IReportVisitor;
import org.jacoco.report.html.HTMLFormatter;

/** The verb {@code ./dev coverage}. The tests of each module count for the code of all modules. */
final class Coverage {
  private Coverage() {}

  /** Records the named test classes again, or all tests if there is no name. */
  public static void main(String[] names) throws Exception {
    if (names.length == 0) {
      TestJvm.deleteTree(TestJvm.OUTPUT);
    }
    String classes =
        names.length == 0 ? ".*Test" : ".*[.](" + String.join("|", names).replace("*", ".*") + ")";
    Path agent = Path.of(RT.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    int exitCode = 0;
    for (String module : TestJvm.MODULES) {
      System.out.println("Running the tests of " + module);
      Path log = TestJvm.OUTPUT.resolve(module + ".log");
      List<String> arguments =
          List.of(
              "-javaagent:"
                  + agent
                  + "=output=none,includes=io.tidelog.*,excludes=*Test:*.testkit.*:*.simulation.*",
              Recorder.class.getName(),
              TestJvm.OUTPUT.resolve(module).toString(),
              classes);
      if (TestJvm.run(module, List.of(), arguments, log) != 0) {
        System.out.println("Tests have failed, and do not count. Search for FAILED in " + log);
        exitCode = 1;
      }
    }
    report(RecordedMethod.readAll());
    System.exit(exitCode);
  }

  private static void report(List<RecordedMethod> methods) throws IOException {
    ExecutionDataStore executed = new ExecutionDataStore();
    methods.forEach(method -> method.executed().accept(executed));
    Path html = TestJvm.OUTPUT.resolve("html");
    IReportVisitor report =
        new HTMLFormatter().createVisitor(new FileMultiReportOutput(html.toFile()));
    report.visitInfo(List.of(), List.of());
    IReportGroupVisitor modules = report.visitGroup("Tidelog");
    for (String module : TestJvm.MODULES) {
      CoverageBuilder builder = new CoverageBuilder();
      new Analyzer(executed, builder).analyzeAll(TestJvm.classes(module).toFile());
      IBundleCoverage bundle = builder.getBundle(module);
      modules.visitBundle(
          bundle, new DirectorySourceFileLocator(new File(module, "src/main/java"), "UTF-8", 2));
      print(bundle);
      bundle.getPackages().stream()
          .sorted(Comparator.comparing(ICoverageNode::getName))
          .forEach(Coverage::print);
    }
    report.visitEnd();
    System.out.println(
        methods.size() + " test methods. The report is " + html.resolve("index.html"));
  }

  private static void print(ICoverageNode node) {
    System.out.printf(
        "%-24s %s lines  %s branches%n",
        node.getName().replace("io/tidelog/", "  "),
        share(node.getLineCounter()),
        share(node.getBranchCounter()));
  }

  private static String share(ICounter counter) {
    double percent = counter.getTotalCount() == 0 ? 100 : 100 * counter.getCoveredRatio();
    return String.format(Locale.ROOT, "%5.1f %% of %5d", percent, counter.getTotalCount());
  }
}
