package io.tidelog.console.records;

import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.schemas.TypedTime;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.OptionalLong;
import org.jspecify.annotations.NullMarked;

/** Reads the parameters {@code time} and {@code zone} by the rule of the command line. */
@NullMarked
public final class TimeParameters {
  /** The description of the parameter {@code zone}. */
  public static final String ZONE =
      "The zone of times without an offset, such as Europe/Berlin. The default is the server's.";

  private TimeParameters() {}

  /** In epoch milliseconds. */
  public static OptionalLong time(Call call, long max) {
    String text = call.text("time", "");
    if (text.matches("-?\\d*")) {
      return call.optionalNumber("time", 0, max);
    }
    try {
      return OptionalLong.of(Math.clamp(TypedTime.parse(text, zone(call)).toEpochMilli(), 0, max));
    } catch (DateTimeException | ArithmeticException _) {
      throw HttpException.badRequest(
          "The time is invalid. Give a date that exists, such as 2024-05-31 or 2024-05-31 12:00, or epoch milliseconds.");
    }
  }

  static ZoneId zone(Call call) {
    try {
      return call.has("zone") ? ZoneId.of(call.text("zone")) : ZoneId.systemDefault();
    } catch (DateTimeException _) {
      throw HttpException.badRequest(
          "The parameter zone is invalid. Give a zone such as Europe/Berlin or UTC.");
    }
  }
}
