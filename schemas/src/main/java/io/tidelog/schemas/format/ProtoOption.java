package io.tidelog.schemas.format;

import com.squareup.wire.schema.internal.parser.OptionElement;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * An option of a .proto text.
 *
 * @param path the parts of its name, such as {@code (a.b)} and {@code c}
 * @param value a literal as it is printed, or a list or map of values
 */
record ProtoOption(List<String> path, Object value) {
  static final Pattern DECIMAL =
      Pattern.compile("-?(\\d{1,400}+\\.?|\\.\\d)\\d{0,400}+([eE][-+]?\\d{1,3})?");
  private static final Pattern HEX_OR_OCTAL =
      Pattern.compile("-?0([xX]\\p{XDigit}{1,16}|[0-7]{1,22})");

  /** The digits of the largest 64-bit integer. */
  private static final int MAX_PLAIN_SCALE = 20;

  ProtoOption(String name, Object value) {
    this(List.of(name), value);
  }

  static List<ProtoOption> of(List<OptionElement> parsed) {
    return parsed.stream()
        .filter(option -> !option.getName().equals(Editions.VISIBILITY))
        .map(option -> of(new ArrayList<>(), option))
        .toList();
  }

  private static ProtoOption of(List<String> path, OptionElement option) {
    path.add(option.isParenthesized() ? "(" + option.getName() + ")" : option.getName());
    if (option.getValue() instanceof OptionElement inner) {
      return of(path, inner);
    }
    boolean isWord =
        option.getValue() instanceof String && option.getKind() != OptionElement.Kind.STRING;
    return new ProtoOption(path, isWord ? option.getValue() : valueOf(option.getValue()));
  }

  private static Object valueOf(Object parsed) {
    if (parsed instanceof Map<?, ?> map) {
      Map<Object, Object> values = new LinkedHashMap<>();
      map.forEach((key, inner) -> values.put(key, valueOf(inner)));
      return values;
    } else if (parsed instanceof List<?> list) {
      return list.stream().map(ProtoOption::valueOf).toList();
    }
    return parsed instanceof OptionElement.OptionPrimitive word
        ? word.getValue().toString()
        : ProtoText.quoted(parsed.toString());
  }

  String name() {
    return String.join(".", path);
  }

  /** Whether it is defined by neither Protobuf nor {@code confluent/meta.proto}. */
  boolean isCustom() {
    return name().contains("(") && !DescriptorPrinter.META_OPTIONS.containsValue(path.get(0));
  }

  /** Merges {@code (a).b = 1} into {@code (a) = {b: 1}}, and sorts by name. */
  static List<ProtoOption> normalized(List<ProtoOption> options) {
    Map<String, List<ProtoOption>> byName =
        new TreeMap<>(
            Comparator.comparing((String name) -> name.replace("(", "").replace(")", ""))
                .thenComparing(name -> name));
    for (ProtoOption option : options) {
      ProtoOption whole =
          option.name().startsWith("(") ? option : new ProtoOption(option.name(), option.value);
      byName.computeIfAbsent(whole.path.get(0), name -> new ArrayList<>()).add(whole);
    }
    List<ProtoOption> sorted = new ArrayList<>();
    byName.forEach(
        (name, parts) -> merged(parts).forEach(value -> sorted.add(new ProtoOption(name, value))));
    return sorted;
  }

  /** The normalized values of options whose paths start alike. A repeated field has several. */
  private static List<Object> merged(List<ProtoOption> options) {
    boolean isOneMessage = options.stream().anyMatch(option -> option.path.size() > 1);
    List<Object> values = new ArrayList<>();
    List<ProtoOption> fields = new ArrayList<>();
    for (ProtoOption option : options) {
      if (option.path.size() > 1) {
        fields.add(new ProtoOption(option.path.subList(1, option.path.size()), option.value));
      } else if (isOneMessage && option.value instanceof Map<?, ?> map) {
        fields.addAll(fieldsOf(map));
      } else {
        for (Object item : option.value instanceof List<?> list ? list : List.of(option.value)) {
          values.add(
              item instanceof Map<?, ?> map
                  ? message(fieldsOf(map))
                  : item instanceof String literal ? number(literal) : item);
        }
      }
    }
    if (isOneMessage) {
      values.add(message(fields));
    }
    return values;
  }

  private static List<ProtoOption> fieldsOf(Map<?, ?> map) {
    return map.keySet().stream().map(key -> new ProtoOption(key.toString(), map.get(key))).toList();
  }

  private static Map<String, Object> message(List<ProtoOption> fields) {
    Map<String, Object> message = new TreeMap<>();
    // Inside a value, the name of an extension has brackets.
    fields.stream()
        .collect(
            Collectors.groupingBy(field -> field.path.get(0).replace('(', '[').replace(')', ']')))
        .forEach((key, parts) -> {
          List<Object> values = merged(parts);
          message.put(key, values.size() == 1 ? values.get(0) : values);
        });
    return message;
  }

  /** The shortest decimal spelling of a number. Any other literal stays as it is. */
  private static String number(String literal) {
    if (HEX_OR_OCTAL.matcher(literal).matches()) {
      String digits = literal.replaceFirst("[xX]", "");
      return new BigInteger(digits, digits.equals(literal) ? 8 : 16).toString();
    } else if (!DECIMAL.matcher(literal).matches()) {
      return literal;
    }
    // A BigDecimal has no negative zero.
    BigDecimal size = new BigDecimal(literal).abs().stripTrailingZeros();
    return (literal.startsWith("-") ? "-" : "")
        + (Math.abs(size.scale()) <= MAX_PLAIN_SCALE
            ? size.toPlainString()
            : size.toString().replace("+", ""));
  }
}
