package io.tidelog.schemas.format;

import com.squareup.wire.Syntax;
import com.squareup.wire.schema.Field.Label;
import com.squareup.wire.schema.internal.parser.EnumConstantElement;
import com.squareup.wire.schema.internal.parser.EnumElement;
import com.squareup.wire.schema.internal.parser.ExtendElement;
import com.squareup.wire.schema.internal.parser.ExtensionsElement;
import com.squareup.wire.schema.internal.parser.FieldElement;
import com.squareup.wire.schema.internal.parser.GroupElement;
import com.squareup.wire.schema.internal.parser.MessageElement;
import com.squareup.wire.schema.internal.parser.OneOfElement;
import com.squareup.wire.schema.internal.parser.OptionElement;
import com.squareup.wire.schema.internal.parser.ProtoFileElement;
import com.squareup.wire.schema.internal.parser.ReservedElement;
import com.squareup.wire.schema.internal.parser.RpcElement;
import com.squareup.wire.schema.internal.parser.ServiceElement;
import com.squareup.wire.schema.internal.parser.TypeElement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import kotlin.ranges.IntRange;

/**
 * Prints a parsed .proto text as Confluent's registry serves it. A GUID is a hash of this text, so
 * every space counts. Messages keep their order, because records name them by index.
 */
final class ProtoLayout {
  /** Each style does all that the styles before it do. */
  enum Style {
    AS_WRITTEN,
    /** Drops the syntax line of proto2, and joins the extensions of each message. */
    AS_COMPILED,
    /** Sorts, and makes type names absolute. */
    SORTED,
    /** Folds entry messages into maps, which shifts the indexes of the messages after them. */
    NORMALIZED,
    /** Drops what compilers disagree on: default JSON names, and digits that a float lacks. */
    COMPARABLE,
    /** Drops the options and visibilities that {@link DescriptorPrinter} cannot print. */
    WITHOUT_CUSTOM_OPTIONS
  }

  private static final int MAX_FIELD_NUMBER = (1 << 29) - 1;

  private static final Comparator<FieldElement> BY_NUMBER =
      Comparator.comparingInt(FieldElement::getTag);

  private final Style style;

  /** The absolute names of all messages and enums, with the imported ones. */
  private final Set<String> typeNames;

  /** A character counts once for each block around it, which limits both size and depth. */
  private long copiedChars;

  ProtoLayout(Style style, Set<String> typeNames) {
    this.style = style;
    this.typeNames = typeNames;
  }

  private boolean is(Style least) {
    return style.compareTo(least) >= 0;
  }

  String print(String text) {
    ProtoText.Parsed parsed = ProtoText.elementsOf("schema", text);
    ProtoFileElement file = parsed.file();
    String head = "";
    if (parsed.edition().isPresent()) {
      head = "edition = \"" + parsed.edition().get() + "\";\n";
    } else if (file.getSyntax() == Syntax.PROTO_3
        || (file.getSyntax() != null && !is(Style.AS_COMPILED))) {
      head = "syntax = \"" + file.getSyntax() + "\";\n";
    }
    String scope = file.getPackageName() == null ? "" : "." + file.getPackageName();
    String printed =
        sections(
            Stream.of(
                scope.isEmpty() ? head : head + "package " + file.getPackageName() + ";\n",
                imports("import ", file.getImports())
                    + imports("import public ", file.getPublicImports())
                    + imports("import weak ", file.getWeakImports()),
                declared(file.getOptions()),
                types(scope, file.getTypes()),
                extensions(scope, ProtoText.topLevelExtends(file)),
                each(file.getServices(), service -> service(scope, service))));
    return printed.isEmpty() ? "syntax = \"proto2\";\n" : printed;
  }

  private String imports(String start, List<String> paths) {
    return each(sorted(paths, String::compareTo), path -> start + ProtoText.quoted(path) + ";\n");
  }

  private String types(String scope, List<TypeElement> types) {
    return each(types, type -> type instanceof MessageElement inner ? message(scope, inner) : "")
        + each(types, type -> type instanceof EnumElement inner ? enumeration(inner) : "");
  }

  private String message(String outer, MessageElement message) {
    String scope = outer + "." + message.getName();
    Map<String, TypeElement> nested = new LinkedHashMap<>();
    message.getNestedTypes().forEach(type -> nested.put(type.getName(), type));
    StringBuilder fields = new StringBuilder();
    for (FieldElement field : sorted(message.getFields(), BY_NUMBER)) {
      if (is(Style.NORMALIZED)
          && nested.get(ProtoText.entryNameOf(field.getName())) instanceof MessageElement entry
          && isMap(scope, field, entry)) {
        nested.remove(entry.getName());
        List<FieldElement> pair = sorted(entry.getFields(), BY_NUMBER);
        fields.append(field(map(scope, pair.get(0).getType(), pair.get(1).getType()), field));
      } else {
        fields.append(fields(scope, List.of(field)));
      }
    }
    Comparator<OneOfElement> byLowestNumber =
        Comparator.comparingInt(
            oneof -> oneof.getFields().stream().mapToInt(FieldElement::getTag).min().orElse(0));
    return block(
        visibility(message) + "message " + message.getName(),
        ranges("reserved ", message.getReserveds().stream().map(Ranges::new).toList()),
        declared(message.getOptions()),
        fields.toString(),
        each(sorted(message.getOneOfs(), byLowestNumber), oneof -> oneof(scope, oneof)),
        each(message.getGroups(), group -> group(scope, group)),
        ranges("extensions ", message.getExtensions().stream().map(this::rangesOf).toList()),
        types(scope, List.copyOf(nested.values())),
        extensions(scope, message.getExtendDeclarations()));
  }

  private String visibility(TypeElement type) {
    return Editions.visibilityOf(type.getOptions())
        .filter(_ -> !is(Style.WITHOUT_CUSTOM_OPTIONS))
        .map(word -> word + " ")
        .orElse("");
  }

  private boolean isMap(String scope, FieldElement field, MessageElement entry) {
    return field.getLabel() == Label.REPEATED
        && type(scope, field.getType()).equals(scope + "." + entry.getName())
        && ProtoOption.of(entry.getOptions()).contains(new ProtoOption("map_entry", "true"))
        && entry.getFields().size() == 2
        && entry.getNestedTypes().isEmpty();
  }

  private String oneof(String scope, OneOfElement oneof) {
    return block(
        "oneof " + oneof.getName(),
        declared(oneof.getOptions()),
        fields(scope, oneof.getFields()),
        each(oneof.getGroups(), group -> group(scope, group)));
  }

  private String group(String scope, GroupElement group) {
    String head = label(group.getLabel()) + "group " + group.getName() + " = " + group.getTag();
    return block(head, fields(scope, group.getFields()));
  }

  private String enumeration(EnumElement type) {
    Comparator<EnumConstantElement> order =
        Comparator.comparingInt(EnumConstantElement::getTag)
            .thenComparing(EnumConstantElement::getName);
    return block(
        visibility(type) + "enum " + type.getName(),
        ranges("reserved ", type.getReserveds().stream().map(Ranges::new).toList())
            + declared(type.getOptions())
            + each(sorted(type.getConstants(), order), this::constant));
  }

  private String constant(EnumConstantElement value) {
    return statement(value.getName() + " = " + value.getTag(), ProtoOption.of(value.getOptions()));
  }

  private String extensions(String scope, List<ExtendElement> blocks) {
    if (!is(Style.AS_COMPILED)) {
      return each(
          blocks, part -> block("extend " + part.getName(), fields(scope, part.getFields())));
    }
    Map<String, List<FieldElement>> joined = new LinkedHashMap<>();
    for (ExtendElement part : blocks) {
      joined
          .computeIfAbsent(type(scope, part.getName()), name -> new ArrayList<>())
          .addAll(part.getFields());
    }
    return each(joined.keySet(), name -> block("extend " + name, fields(scope, joined.get(name))));
  }

  private String service(String scope, ServiceElement service) {
    String methods = each(service.getRpcs(), rpc -> method(scope, rpc));
    return block("service " + service.getName(), declared(service.getOptions()), methods);
  }

  private String method(String scope, RpcElement rpc) {
    String in = (rpc.getRequestStreaming() ? "stream " : "") + type(scope, rpc.getRequestType());
    String out = (rpc.getResponseStreaming() ? "stream " : "") + type(scope, rpc.getResponseType());
    String head = "rpc " + rpc.getName() + " (" + in + ") returns (" + out + ")";
    String options = declared(rpc.getOptions());
    return (options.isEmpty() ? head : block(head, options).stripTrailing()) + ";\n";
  }

  private String fields(String scope, List<FieldElement> fields) {
    return each(
        sorted(fields, BY_NUMBER),
        field -> field(label(field.getLabel()) + type(scope, field.getType()), field));
  }

  private static String label(Label label) {
    return label == null || label == Label.ONE_OF
        ? ""
        : label.name().toLowerCase(Locale.ROOT) + " ";
  }

  private String field(String labelAndType, FieldElement field) {
    List<ProtoOption> options = new ArrayList<>(ProtoOption.of(field.getOptions()));
    if (field.getDefaultValue() != null) {
      options.add(new ProtoOption("default", defaultOf(field.getType(), field.getDefaultValue())));
    }
    String json = field.getJsonName();
    if (json != null
        && !(is(Style.COMPARABLE) && json.equals(ProtoText.jsonNameOf(field.getName())))) {
      options.add(new ProtoOption("json_name", ProtoText.quoted(json)));
    }
    return statement(labelAndType + " " + field.getName() + " = " + field.getTag(), options);
  }

  private String defaultOf(String type, String value) {
    boolean rounds = is(Style.COMPARABLE) && ProtoOption.DECIMAL.matcher(value).matches();
    return switch (type) {
      case "float" -> rounds ? Float.valueOf(value).toString() : value;
      case "double" -> rounds ? Double.valueOf(value).toString() : value;
      case "string" -> ProtoText.quoted(value);
      case "bytes" -> '"' + ProtoText.escapedBytes(value) + '"';
      default -> value;
    };
  }

  /** Normalizing takes the type of the innermost scope that has one with this name. */
  private String type(String scope, String name) {
    if (name.startsWith("map<")) {
      List<String> pair = ProtoText.keyAndValueOf(name);
      return map(scope, pair.get(0), pair.get(1));
    } else if (is(Style.SORTED) && !name.startsWith(".") && !ProtoText.SCALARS.contains(name)) {
      for (int end = scope.length(); end >= 0; end = scope.lastIndexOf('.', end - 1)) {
        String absolute = counted(scope.substring(0, end) + "." + name);
        if (typeNames.contains(absolute)) {
          return absolute;
        }
      }
    }
    return name;
  }

  private String map(String scope, String key, String value) {
    return "map<" + type(scope, key) + ", " + type(scope, value) + ">";
  }

  /** A statement that lists numbers, ranges of numbers, or names. */
  private record Ranges(List<Object> values, List<OptionElement> options) {
    static final Comparator<Ranges> ORDER =
        Comparator.comparingLong(Ranges::rank)
            .thenComparing(ranges -> ranges.values.get(0).toString());

    Ranges(ReservedElement reserved) {
      this(reserved.getValues(), List.of());
    }

    Stream<Ranges> split() {
      return values.stream().map(value -> new Ranges(List.of(value), options));
    }

    /** Names come after all numbers. */
    long rank() {
      Object first = values.get(0) instanceof IntRange range ? range.getStart() : values.get(0);
      return first instanceof Integer number ? number : Long.MAX_VALUE;
    }
  }

  private Ranges rangesOf(ExtensionsElement extensions) {
    return new Ranges(
        extensions.getValues(),
        is(Style.WITHOUT_CUSTOM_OPTIONS) ? List.of() : extensions.getOptions());
  }

  private String ranges(String keyword, List<Ranges> written) {
    List<Ranges> statements =
        is(Style.SORTED) ? written.stream().flatMap(Ranges::split).toList() : written;
    StringBuilder text = new StringBuilder();
    for (Ranges ranges : sorted(statements, Ranges.ORDER)) {
      String values = ranges.values.stream().map(this::range).collect(Collectors.joining(", "));
      text.append(counted(statement(keyword + values, ProtoOption.of(ranges.options))));
    }
    return text.toString();
  }

  private String range(Object value) {
    if (value instanceof IntRange range) {
      String end =
          " to "
              + (range.getLast() == MAX_FIELD_NUMBER || range.getLast() == Integer.MAX_VALUE
                  ? "max"
                  : range.getLast());
      return range.getFirst()
          + (is(Style.SORTED) && range.getFirst() == range.getLast() ? "" : end);
    }
    if (value instanceof String name && name.startsWith(Editions.UNQUOTED)) {
      // A descriptor does not say how a name was written, and is printed with quotes.
      return is(Style.COMPARABLE) ? ProtoText.quoted(name.substring(1)) : name.substring(1);
    }
    return value instanceof String name ? ProtoText.quoted(name) : value.toString();
  }

  private String statement(String start, List<ProtoOption> options) {
    List<String> texts = options(options);
    return switch (texts.size()) {
      case 0 -> start + ";\n";
      case 1 -> start + " [" + texts.get(0) + "];\n";
      default -> start + " [" + items(texts.stream()) + "];\n";
    };
  }

  private String declared(List<OptionElement> options) {
    return each(options(ProtoOption.of(options)), option -> "option " + option + ";\n");
  }

  private List<String> options(List<ProtoOption> written) {
    List<ProtoOption> options = is(Style.SORTED) ? ProtoOption.normalized(written) : written;
    return options.stream()
        .filter(option -> !is(Style.WITHOUT_CUSTOM_OPTIONS) || !option.isCustom())
        .map(option -> option.name() + " = " + value(option.value()))
        .toList();
  }

  private String value(Object value) {
    if (value instanceof Map<?, ?> map) {
      return "{" + items(map.keySet().stream().map(key -> key + ": " + value(map.get(key)))) + "}";
    }
    return value instanceof List<?> list
        ? "[" + items(list.stream().map(this::value)) + "]"
        : value.toString();
  }

  private String items(Stream<String> items) {
    return "\n" + counted(items.collect(Collectors.joining(",\n")).indent(2));
  }

  private String block(String head, String... sections) {
    String body = counted(sections(Stream.of(sections).map(section -> section.indent(2))));
    return head + (body.isEmpty() ? " {}\n" : " {\n" + body + "}\n");
  }

  private static String sections(Stream<String> sections) {
    return sections.filter(section -> !section.isEmpty()).collect(Collectors.joining("\n"));
  }

  private String counted(String text) {
    copiedChars += text.length();
    if (copiedChars > Schema.MAX_COPIED_CHARS) {
      throw new IllegalArgumentException("it is too large or too deeply nested to be printed");
    }
    return text;
  }

  private <T> List<T> sorted(List<T> parts, Comparator<T> order) {
    return is(Style.SORTED) ? parts.stream().sorted(order).toList() : parts;
  }

  private static <T> String each(Collection<T> parts, Function<T, String> printer) {
    return parts.stream().map(printer).collect(Collectors.joining());
  }
}
