package io.tidelog.handler.common;

import com.google.re2j.Pattern;
import io.tidelog.config.ClientPattern;
import io.tidelog.protocol.CpuBudget;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestFaults;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import org.apache.kafka.common.errors.InvalidRegularExpression;

/** Matches names with the pattern of a request, in bounded time. Call it on a worker. */
public final class PatternFilter {
  private static final long BASE_MS = 1_000;

  /** Several times what an ordinary pattern needs. */
  private static final long NANOS_PER_CHAR = 1_000;

  private PatternFilter() {}

  /**
   * Returns the items whose whole name matches.
   *
   * @throws InvalidRegularExpression if the pattern is invalid, too large or too slow
   */
  public static <T> List<T> apply(
      Request request, String regex, Collection<T> items, Function<T, String> nameOf) {
    try {
      Pattern pattern = ClientPattern.compile(regex);
      CpuBudget budget = new CpuBudget(BASE_MS, NANOS_PER_CHAR);
      return items.stream().filter(item -> matches(pattern, nameOf.apply(item), budget)).toList();
    } catch (InvalidRegularExpression e) {
      throw RequestFaults.rejected(request, e);
    }
  }

  private static boolean matches(Pattern pattern, String name, CpuBudget budget) {
    if (!budget.allows(name.length())) {
      throw new InvalidRegularExpression("The pattern is too complex: matching takes too long.");
    }
    return pattern.matches(name);
  }
}
