package io.tidelog.released;

import io.tidelog.disk.Internal;
import java.io.IOException;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists what a program can rely on in a type, one fact a line. A later version is compatible if its
 * list contains every line of the released list.
 */
final class PublicApi {
  /** The sources whose public types are released, from the root of the project. */
  private static final List<String> SOURCES =
      List.of(
          "disk/src/main/java",
          "record/src/main/java",
          "storage/src/main/java",
          "embedded/src/main/java",
          "junit/src/main/java",
          "broker/src/main/java/io/tidelog/broker");

  private static final Pattern PUBLIC_TYPE = Pattern.compile("^public ", Pattern.MULTILINE);

  private PublicApi() {}

  /** The facts of all released modules, without what is {@link Internal}. */
  static SortedSet<String> offered() throws IOException, ClassNotFoundException {
    SortedSet<String> lines = new TreeSet<>();
    for (String sources : SOURCES) {
      try (Stream<Path> files = Files.walk(Path.of("..", sources))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          // The others may need libraries that are optional, such as Spring.
          if (PUBLIC_TYPE.matcher(Files.readString(file)).find()) {
            String name =
                file.toString().replaceAll(".*/main/java/|\\.java$", "").replace('/', '.');
            addOffered(Class.forName(name, false, PublicApi.class.getClassLoader()), lines);
          }
        }
      }
    }
    return lines;
  }

  private static void addOffered(Class<?> type, SortedSet<String> lines) {
    if (!isInternal(type)) {
      lines.addAll(of(type, element -> !isInternal(element)));
      Stream.of(type.getDeclaredClasses()).forEach(nested -> addOffered(nested, lines));
    }
  }

  private static boolean isInternal(AnnotatedElement element) {
    return element.isAnnotationPresent(Internal.class)
        || (element instanceof Constructor<?> constructor && takesInternalComponent(constructor))
        || (element instanceof Class<?> type
            && isInternal(
                type.getEnclosingClass() == null ? type.getPackage() : type.getEnclosingClass()));
  }

  private static boolean takesInternalComponent(Constructor<?> constructor) {
    RecordComponent[] components = constructor.getDeclaringClass().getRecordComponents();
    return components != null
        && components.length == constructor.getParameterCount()
        && Stream.of(components).anyMatch(component -> isInternal(component.getAccessor()));
  }

  /** Whether code in another package can name the type. */
  static boolean isVisible(Class<?> type) {
    return isVisible(type.getModifiers())
        && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  /** The facts of a type; none if it does not exist or is not visible. */
  static SortedSet<String> of(String className) {
    try {
      return of(Class.forName(className, false, PublicApi.class.getClassLoader()), any -> true);
    } catch (ClassNotFoundException e) {
      return new TreeSet<>();
    }
  }

  private static SortedSet<String> of(Class<?> type, Predicate<AnnotatedElement> isWanted) {
    SortedSet<String> lines = new TreeSet<>();
    if (!isVisible(type)) {
      return lines;
    }
    List<String> facts = new ArrayList<>();
    facts.add(type.isInterface() ? "is an interface" : "is a class");
    if (type.isAnnotation()) {
      facts.add(
          "requires "
              + Stream.of(type.getDeclaredMethods())
                  .filter(element -> element.getDefaultValue() == null)
                  .map(Method::getName)
                  .sorted()
                  .toList());
      for (Method element : type.getDeclaredMethods()) {
        if (element.getDefaultValue() != null) {
          facts.add(
              element.getName()
                  + " defaults to "
                  + Arrays.deepToString(new Object[] {element.getDefaultValue()}));
        }
      }
    } else if (!Modifier.isFinal(type.getModifiers()) && !type.isSealed() && !type.isEnum()) {
      // One line for all of them, so that a new abstract method is a change too.
      facts.add("can be extended by implementing " + abstractMethods(type));
    }
    addSupertypes(type, isWanted, facts);
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isVisible(constructor.getModifiers()) && isWanted.test(constructor)) {
        facts.add("new" + parameters(constructor));
      }
    }
    Stream.concat(Stream.of(type.getMethods()), Stream.of(type.getDeclaredMethods()))
        .filter(method -> isOurs(method) && isWanted.test(method))
        .forEach(method -> facts.add(signature(method)));
    for (Field field : type.getFields()) {
      if (isOurs(field) && isWanted.test(field)) {
        facts.add(prefix(field, field.getGenericType()));
      }
    }
    facts.forEach(fact -> lines.add(type.getName() + " " + fact));
    return lines;
  }

  private static boolean isOurs(Member member) {
    return isVisible(member.getModifiers())
        && !member.isSynthetic()
        && member.getDeclaringClass().getName().startsWith("io.tidelog.")
        && !List.of("equals", "hashCode", "toString").contains(member.getName());
  }

  private static void addSupertypes(
      Class<?> type, Predicate<AnnotatedElement> isWanted, List<String> facts) {
    List<Class<?>> direct = new ArrayList<>(List.of(type.getInterfaces()));
    if (type.getSuperclass() != null && type.getSuperclass() != Object.class) {
      direct.add(type.getSuperclass());
    }
    for (Class<?> supertype : direct) {
      if (isVisible(supertype) && isWanted.test(supertype)) {
        facts.add("is a " + supertype.getName());
      }
      addSupertypes(supertype, isWanted, facts);
    }
  }

  private static List<String> abstractMethods(Class<?> type) {
    return Stream.of(type.getMethods())
        .filter(method -> Modifier.isAbstract(method.getModifiers()))
        .map(method -> method.getName() + "/" + method.getParameterCount())
        .sorted()
        .toList();
  }

  private static String signature(Method method) {
    return prefix(method, method.getGenericReturnType()) + parameters(method);
  }

  private static String prefix(Member member, Type type) {
    return (Modifier.isStatic(member.getModifiers()) ? "static " : "")
        + type.getTypeName()
        + " "
        + member.getName();
  }

  private static String parameters(Executable executable) {
    Type[] thrown = executable.getGenericExceptionTypes();
    return "("
        + names(executable.getGenericParameterTypes())
        + (executable.isVarArgs() ? "...)" : ")")
        + (thrown.length == 0 ? "" : " throws " + names(thrown));
  }

  private static String names(Type[] types) {
    return Arrays.stream(types).map(Type::getTypeName).collect(Collectors.joining(", "));
  }
}
