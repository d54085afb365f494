package io.tidelog.health;

import java.util.Iterator;
import java.util.List;
import java.util.OptionalInt;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;

/**
 * The fields of one fact in a private call: a config with a field on each line. They are read in
 * the order in which they were written. A malformed one throws a RuntimeException.
 */
public final class Fields {
  private static final String PREFIX = "tidelog.health.";
  private static final int MAX_CHARS = 1_000;

  private final Iterator<String> rest;

  private Fields(String value) {
    this.rest = List.of(value.split("\n", -1)).iterator();
  }

  public static DescribeConfigsResourceResult config(String kind, Object... fields) {
    String value =
        Stream.of(fields)
            .map(field -> field == null ? "" : field.toString().replace('\n', ' '))
            .map(text -> text.substring(0, Math.min(text.length(), MAX_CHARS)))
            .collect(Collectors.joining("\n"));
    return new DescribeConfigsResourceResult()
        .setName(PREFIX + kind)
        .setValue(value)
        .setReadOnly(true);
  }

  /** The facts of one kind. A config that a user has stored under such a name is not read-only. */
  public static Stream<Fields> in(List<DescribeConfigsResourceResult> all, String kind) {
    return all.stream()
        .filter(config -> config.name().equals(PREFIX + kind) && config.readOnly())
        .map(config -> new Fields(config.value()));
  }

  /** Empty for a field that an earlier version does not write. */
  public String text() {
    return rest.hasNext() ? rest.next() : "";
  }

  public String textOrNull() {
    String text = text();
    return text.isEmpty() ? null : text;
  }

  public int integer() {
    return Integer.parseInt(text());
  }

  public long number() {
    return Long.parseLong(text());
  }

  public boolean flag() {
    return Boolean.parseBoolean(text());
  }

  /** An id that may be absent. */
  OptionalInt id() {
    return ids().stream().mapToInt(Integer::intValue).findFirst();
  }

  /** A list that commas separate. */
  List<Integer> ids() {
    String list = text();
    return list.isEmpty()
        ? List.of()
        : Stream.of(list.split(",", -1)).map(Integer::valueOf).toList();
  }

  /** Leaves out a name of a later version. */
  <T> Stream<T> known(List<T> all) {
    String name = text();
    return all.stream().filter(constant -> constant.toString().equals(name));
  }
}
