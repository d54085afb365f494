package io.tidelog.conformance;

import java.util.Set;
import java.util.function.Predicate;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.engine.UniqueId;

/** Skips single invocations of a method, which JUnit knows only while it runs them. */
public final class CaseFilter implements ExecutionCondition {
  static volatile Predicate<String> runs = name -> true;

  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    UniqueId id = UniqueId.parse(context.getUniqueId());
    boolean isCase =
        Set.of("method", "test-template-invocation").contains(id.getLastSegment().getType());
    return !isCase || runs.test(nameOf(id))
        ? ConditionEvaluationResult.enabled("chosen")
        : ConditionEvaluationResult.disabled("left out");
  }

  static String nameOf(UniqueId id) {
    StringBuilder name = new StringBuilder();
    for (UniqueId.Segment segment : id.getSegments()) {
      String value = segment.getValue();
      name.append(
          switch (segment.getType()) {
            case "class" -> value;
            case "nested-class" -> "$" + value;
            case "method", "test-template" -> "#" + value.substring(0, value.indexOf('('));
            case "test-template-invocation" -> "[" + value.substring(1) + "]";
            default -> "";
          });
    }
    return name.toString();
  }
}
