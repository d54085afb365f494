package io.tidelog.schemas.format;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Label;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto.Type;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;

/** A random .proto text, and the descriptor that a compiler makes of it. Uses no product code. */
final class GeneratedProto {
  private final Random random;
  private final boolean isProto3;
  private final boolean hasJsonNames;
  private final StringBuilder text = new StringBuilder();
  private final FileDescriptorProto.Builder file = FileDescriptorProto.newBuilder();

  GeneratedProto(long seed) {
    random = new Random(new Random(seed).nextLong());
    isProto3 = random.nextBoolean();
    hasJsonNames = random.nextBoolean();
    file.setName("a.proto").setPackage("p.q").setSyntax(isProto3 ? "proto3" : "proto2");
    text.append("syntax = '" + file.getSyntax() + "'; package p.q; // comment\n");
    text.append("option go_package = 'a\\\\b'; option java_package = \"\\\"\";");
    file.getOptionsBuilder().setGoPackage("a\\b").setJavaPackage("\"");
    text.append("service S { rpc Get(q.M0) returns (stream M0) {} }");
    file.addServiceBuilder()
        .setName("S")
        .addMethodBuilder()
        .setName("Get")
        .setInputType(".p.q.M0")
        .setOutputType(".p.q.M0")
        .setServerStreaming(true);
    for (int i = random.nextInt(2); i >= 0; i--) {
      message(file.addMessageTypeBuilder().setName("M" + i), ".p.q", 0);
    }
  }

  String text() {
    return text.toString();
  }

  String descriptor() {
    return Base64.getEncoder().encodeToString(file.build().toByteArray());
  }

  /** The indexes that a client writes for each message, by its full name. */
  Map<String, List<Integer>> indexes(boolean countsMapEntries) {
    Map<String, List<Integer>> all = new TreeMap<>();
    addIndexes("p.q", List.of(), file.getMessageTypeList(), countsMapEntries, all);
    return all;
  }

  private static void addIndexes(
      String scope,
      List<Integer> outer,
      List<DescriptorProto> messages,
      boolean countsMapEntries,
      Map<String, List<Integer>> all) {
    List<DescriptorProto> declared =
        messages.stream().filter(message -> !message.getOptions().getMapEntry()).toList();
    for (DescriptorProto message : declared) {
      List<Integer> indexes = new ArrayList<>(outer);
      indexes.add((countsMapEntries ? messages : declared).indexOf(message));
      String name = scope + "." + message.getName();
      all.put(name, indexes);
      addIndexes(name, indexes, message.getNestedTypeList(), countsMapEntries, all);
    }
  }

  private void message(DescriptorProto.Builder message, String outer, int depth) {
    String self = outer + "." + message.getName();
    text.append("message " + message.getName() + " {");
    List<Integer> numbers = new ArrayList<>(List.of(1, 2, 3, 9, 10, 11, 20));
    Collections.shuffle(numbers, random);
    for (int n : numbers.subList(0, random.nextInt(numbers.size()))) {
      switch (random.nextInt(depth < 2 ? 8 : 6)) {
        case 0 -> {
          text.append("map<string," + message.getName() + "> f" + n + " = " + n + ";");
          field(message, "f" + n, n, Type.TYPE_MESSAGE)
              .setLabel(Label.LABEL_REPEATED)
              .setTypeName(self + ".F" + n + "Entry");
          DescriptorProto.Builder entry = message.addNestedTypeBuilder().setName("F" + n + "Entry");
          entry.getOptionsBuilder().setMapEntry(true);
          field(entry, "key", 1, Type.TYPE_STRING);
          field(entry, "value", 2, Type.TYPE_MESSAGE).setTypeName(self);
        }
        case 1 -> {
          text.append("oneof o" + n + " { M0 f" + n + " = " + n + "; }");
          field(message, "f" + n, n, Type.TYPE_MESSAGE)
              .setTypeName(".p.q.M0")
              .setOneofIndex(message.getOneofDeclCount());
          message.addOneofDeclBuilder().setName("o" + n);
        }
        case 2 -> {
          text.append("reserved " + n + "00 to " + n + "05, " + n + "; reserved 'r" + n + "';");
          message.addReservedRangeBuilder().setStart(100 * n).setEnd(100 * n + 6);
          message.addReservedName("r" + n).addReservedRangeBuilder().setStart(n).setEnd(n + 1);
        }
        case 3 -> {
          int other = random.nextBoolean() ? n : -n;
          text.append("enum E" + n + " { Z" + n + " = 0; A" + n + " = " + other + "; }");
          EnumDescriptorProto.Builder type = message.addEnumTypeBuilder().setName("E" + n);
          type.addValueBuilder().setName("Z" + n).setNumber(0);
          type.addValueBuilder().setName("A" + n).setNumber(other);
        }
        case 4 -> {
          text.append(
              "repeated int64 f"
                  + n
                  + " = "
                  + n
                  + " [deprecated = true, (own).b = 2.0, packed = true, (own).a = {x: ['y']}];");
          field(message, "f" + n, n, Type.TYPE_INT64)
              .setLabel(Label.LABEL_REPEATED)
              .getOptionsBuilder()
              .setDeprecated(true)
              .setPacked(true);
        }
        case 5 -> {
          String start = "double f" + n + " = " + n;
          text.append(isProto3 ? start + ";" : "optional " + start + " [default = 1.0e30];");
          FieldDescriptorProto.Builder field = field(message, "f" + n, n, Type.TYPE_DOUBLE);
          if (!isProto3) {
            field.setDefaultValue("1e+30");
          }
        }
        default ->
            message(message.addNestedTypeBuilder().setName("N" + depth + n), self, depth + 1);
      }
    }
    text.append("}\n");
  }

  private FieldDescriptorProto.Builder field(
      DescriptorProto.Builder message, String name, int number, Type type) {
    FieldDescriptorProto.Builder field =
        message
            .addFieldBuilder()
            .setName(name)
            .setNumber(number)
            .setType(type)
            .setLabel(Label.LABEL_OPTIONAL);
    return hasJsonNames ? field.setJsonName(name) : field;
  }
}
