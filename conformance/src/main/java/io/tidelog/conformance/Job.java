package io.tidelog.conformance;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import kafka.server.QuorumTestHarness;
import org.apache.kafka.common.test.api.ClusterTemplate;
import org.apache.kafka.common.test.api.ClusterTest;
import org.apache.kafka.common.test.api.ClusterTests;
import org.junit.platform.commons.annotation.Testable;
import org.junit.platform.commons.support.AnnotationSupport;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.engine.discovery.MethodSelector;

/** What a worker runs at a time: one method, or those methods of a class that share a setup. */
record Job(String jar, String className, List<String> methods) {
  private static final Pattern HARNESS =
      Pattern.compile("KafkaClusterTestKit|EmbeddedKafkaCluster|EmbeddedConnect");

  /** Finds the chosen methods that start a broker, in the test jars of the class path. */
  static List<Job> find(List<CasePattern> chosen) throws IOException, ClassNotFoundException {
    List<CasePattern> classes =
        chosen.stream()
            .map(pattern -> CasePattern.of(pattern.text().replaceAll("#.*", "")))
            .toList();
    List<Job> jobs = new ArrayList<>();
    for (String path : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      if (!path.endsWith("-test.jar")) {
        continue;
      }
      String artifact = Path.of(path).getFileName().toString().replaceAll("-\\d.*", "");
      try (ZipFile jar = new ZipFile(path)) {
        for (ZipEntry entry :
            jar.stream().filter(file -> file.getName().endsWith(".class")).toList()) {
          String name = entry.getName().replaceAll("\\.class$", "").replace('/', '.');
          if (name.contains("Test")
              && classes.stream().anyMatch(pattern -> pattern.matchesMethod(name + "#"))) {
            jobs.addAll(inClass(artifact, name, chosen));
          }
        }
      }
    }
    return jobs;
  }

  /** A class that cannot load becomes one case, which fails unless it is omitted. */
  private static List<Job> inClass(String jar, String name, List<CasePattern> chosen)
      throws ClassNotFoundException, IOException {
    try {
      return inLoadedClass(jar, load(name), chosen);
    } catch (NoClassDefFoundError e) {
      return List.of(new Job(jar, name, List.of("<load>")));
    }
  }

  private static List<Job> inLoadedClass(String jar, Class<?> type, List<CasePattern> chosen)
      throws IOException {
    if (Modifier.isAbstract(type.getModifiers())) {
      return List.of();
    }
    String constants = constantsOf(type);
    boolean hasOwnHarness = HARNESS.matcher(constants).find();
    boolean hasHarness = hasOwnHarness || QuorumTestHarness.class.isAssignableFrom(type);
    List<String> methods =
        testsOf(type)
            .filter(method -> hasHarness || isClusterTest(method))
            .map(Method::getName)
            .filter(method ->
                chosen.stream()
                    .anyMatch(pattern -> pattern.matchesMethod(type.getName() + "#" + method)))
            .distinct()
            .sorted()
            .toList();
    // Connect scans the class path in each JVM that runs it.
    boolean sharesSetup =
        constants.contains("api/BeforeAll") || constants.contains("EmbeddedConnect");
    if (hasOwnHarness && sharesSetup && !methods.isEmpty()) {
      return List.of(new Job(jar, type.getName(), methods));
    }
    return methods.stream().map(method -> new Job(jar, type.getName(), List.of(method))).toList();
  }

  /** The class files of a class and its superclasses as text, with the names that they use. */
  private static String constantsOf(Class<?> type) throws IOException {
    StringBuilder text = new StringBuilder();
    for (Class<?> own = type; own != null; own = own.getSuperclass()) {
      try (InputStream file =
          ClassLoader.getSystemResourceAsStream(own.getName().replace('.', '/') + ".class")) {
        text.append(new String(file.readAllBytes(), StandardCharsets.ISO_8859_1));
      }
    }
    return text.toString();
  }

  private static boolean isClusterTest(Method method) {
    return Stream.of(ClusterTest.class, ClusterTests.class, ClusterTemplate.class)
        .anyMatch(method::isAnnotationPresent);
  }

  private static Stream<Method> testsOf(Class<?> type) {
    return AnnotationSupport.findAnnotatedMethods(
        type, Testable.class, HierarchyTraversalMode.TOP_DOWN)
        .stream();
  }

  private static Class<?> load(String name) throws ClassNotFoundException {
    return Class.forName(name, false, Job.class.getClassLoader());
  }

  List<MethodSelector> selectors() throws ClassNotFoundException {
    Class<?> type = load(className);
    return testsOf(type)
        .filter(method -> methods.contains(method.getName()))
        .map(method -> DiscoverySelectors.selectMethod(type, method))
        .toList();
  }

  Job without(Set<String> done) {
    return new Job(
        jar,
        className,
        methods.stream().filter(method -> !done.contains(className + "#" + method)).toList());
  }

  boolean sharesSetup() {
    return methods.size() > 1;
  }

  String name() {
    return sharesSetup() ? className : className + "#" + methods.get(0);
  }

  String line() {
    return jar + " " + className + " " + String.join(" ", methods);
  }

  static Job parse(String line) {
    List<String> words = List.of(line.split(" ", -1));
    return new Job(words.get(0), words.get(1), words.subList(2, words.size()));
  }
}
