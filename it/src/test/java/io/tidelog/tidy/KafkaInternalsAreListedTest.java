package io.tidelog.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares kafka-internals.md with the uses of Kafka's classes that the compiler cannot check. */
@Tag("check")
class KafkaInternalsAreListedTest {
  private static final Pattern PRODUCT =
      Pattern.compile("(?!bench/|conformance/|testkit/)[^/]+/src/main/.*(?<!package-info)\\.java");

  /** Separate patterns that start with a fixed text scan much faster than one with alternatives. */
  private static final List<Pattern> REFLECTION =
      Stream.of(
              "java\\.lang\\.reflect\\.(?!InvocationTargetException|Modifier)",
              "MethodHandles",
              "Class\\.forName\\(",
              "\\.loadClass\\((?<!Utils\\.loadClass\\()",
              "\\.getDeclared(Field|Method|Constructor|Classe)s?\\(",
              "\\.getConstructors?\\(",
              "\\.getMethod(s\\(|\\([^)])",
              "\\.getField\\(\\s*\"",
              "\\.getSimpleName\\(\\)\\s*\\.(equals|replace|startsWith|endsWith|contains)",
              "\\.getClass\\(\\)\\s*\\.getName\\(\\)\\s*\\.(equals|endsWith|contains)")
          .map(Pattern::compile)
          .toList();

  /** These reflect only on the JDK, on Tidelog, or on a user's plugin or test. */
  private static final Set<String> NOT_ON_KAFKA =
      Set.of(
          "ConfiguredAuthorizer",
          "FeatureSpecs",
          "IsolatedLoader",
          "JmxPort",
          "KeyHash",
          "PolicyLoader",
          "StorageManagers",
          "TidelogExtension",
          "UncachedFile",
          "UnresolvedZstd");

  private static final Pattern KAFKA_PACKAGE =
      Pattern.compile("package (org\\.apache\\.)?kafka[.;]");
  private static final Pattern CLASS_IN_STRING =
      Pattern.compile("\"(org\\.apache\\.kafka(\\.[a-z0-9]+)*\\.[A-Z][\\w$]*)");

  private record ProductClass(String name, String text) {}

  private static List<ProductClass> product;
  private static String page;

  @BeforeAll
  static void read() {
    Project project = Project.find();
    page = Project.read(project.file("docs/internals/kafka-internals.md"));
    product =
        project.files(".java").stream()
            .filter(file -> PRODUCT.matcher(project.nameOf(file)).matches())
            .map(file -> new ProductClass(nameOf(file), Project.read(file)))
            .toList();
  }

  private static String nameOf(Path file) {
    return file.getFileName().toString().replace(".java", "");
  }

  @Test
  void the_page_lists_each_class_that_reflects_on_kafka() {
    assertThat(classesWith(REFLECTION))
        .as("the table Reflection of kafka-internals.md, and NOT_ON_KAFKA")
        .containsExactlyInAnyOrderElementsOf(
            Stream.concat(guards("Reflection").keySet().stream(), NOT_ON_KAFKA.stream()).toList());
  }

  @Test
  void the_page_lists_each_class_in_a_package_of_kafka() {
    assertThat(classesWith(List.of(KAFKA_PACKAGE)))
        .as("the table Replaced classes of kafka-internals.md")
        .containsExactlyInAnyOrderElementsOf(guards("Replaced classes").keySet());
  }

  @Test
  void the_gate_runs_the_tests_that_guard_reflection_and_replaced_classes() {
    assertThat(
            Stream.of("Reflection", "Replaced classes")
                .flatMap(heading -> guards(heading).values().stream())
                .filter(guard -> !guard.startsWith("The compiler"))
                .flatMap(GuaranteesAreInTheGateTest::problems))
        .isEmpty();
  }

  @Test
  void each_kafka_class_that_a_string_names_exists() {
    ClassLoader jars = getClass().getClassLoader();
    assertThat(
            product.stream()
                .flatMap(type -> CLASS_IN_STRING.matcher(type.text()).results())
                .map(found -> found.group(1).replace('.', '/') + ".class"))
        .isNotEmpty()
        .allSatisfy(file -> assertThat(jars.getResource(file)).as(file).isNotNull());
  }

  private static List<String> classesWith(List<Pattern> patterns) {
    return product.stream()
        .filter(type -> patterns.stream().anyMatch(pattern -> pattern.matcher(type.text()).find()))
        .map(ProductClass::name)
        .toList();
  }

  /** The last cell of each row under a heading, by the class that the row names. */
  private static Map<String, String> guards(String heading) {
    String section = page.split("## " + heading + "\n")[1].split("\n## ")[0];
    return section
        .lines()
        .filter(line -> line.startsWith("| `"))
        .map(line -> line.split("\\|"))
        .collect(
            Collectors.toMap(
                cells -> cells[1].strip().replace("`", ""), cells -> cells[3].strip()));
  }
}
