package io.tidelog.released;

import java.io.IOException;
import java.lang.reflect.Constructor;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Type;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists what a program can rely on in a type, one fact a line. A later version is compatible if its
 * list contains every line of the released list.
 */
final class PublicApi {
  private static final Pattern OUR_TYPE = Pattern.compile("io[.]tidelog[.][a-z.]+[A-Z]\\w*");

  private PublicApi() {}

  /** The top-level types that the manual offers. */
  static List<String> offeredTypes() throws IOException {
    return Files.readAllLines(Release.ROOT.resolve("offered-types.txt"));
  }

  /** The facts of those types. A member that names another type of Tidelog is not offered. */
  static SortedSet<String> offered() throws IOException, ClassNotFoundException {
    List<String> types = offeredTypes();
    SortedSet<String> lines = new TreeSet<>();
    for (String name : types) {
      add(Class.forName(name, false, PublicApi.class.getClassLoader()), lines);
    }
    lines.removeIf(
        line -> !OUR_TYPE.matcher(line).results().allMatch(type -> types.contains(type.group())));
    return lines;
  }

  private static void add(Class<?> type, SortedSet<String> lines) {
    lines.addAll(of(type));
    Stream.of(type.getDeclaredClasses()).forEach(nested -> add(nested, lines));
  }

  /** Whether code in another package can name the type. */
  private static boolean isVisible(Class<?> type) {
    return isVisible(type.getModifiers())
        && (type.getEnclosingClass() == null || isVisible(type.getEnclosingClass()));
  }

  private static boolean isVisible(int modifiers) {
    return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
  }

  private static SortedSet<String> of(Class<?> type) {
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
    addSupertypes(type, facts);
    for (Constructor<?> constructor : type.getDeclaredConstructors()) {
      if (isVisible(constructor.getModifiers())) {
        facts.add("new" + parameters(constructor));
      }
    }
    Stream.concat(Stream.of(type.getMethods()), Stream.of(type.getDeclaredMethods()))
        .filter(PublicApi::isOurs)
        .forEach(method -> facts.add(signature(method)));
    for (Field field : type.getFields()) {
      if (isOurs(field)) {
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

  private static void addSupertypes(Class<?> type, List<String> facts) {
    List<Class<?>> direct = new ArrayList<>(List.of(type.getInterfaces()));
    if (type.getSuperclass() != null && type.getSuperclass() != Object.class) {
      direct.add(type.getSuperclass());
    }
    for (Class<?> supertype : direct) {
      if (isVisible(supertype)) {
        facts.add("is a " + supertype.getName());
      }
      addSupertypes(supertype, facts);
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
