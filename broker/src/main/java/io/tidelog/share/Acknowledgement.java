package io.tidelog.share;

import java.util.List;

/**
 * What a member did with consecutive records.
 *
 * @param types one for all records, or one for each
 */
public record Acknowledgement(long first, long last, List<Byte> types) {
  static final byte GAP = 0;
  static final byte ACCEPT = 1;
  static final byte RELEASE = 2;
  static final byte REJECT = 3;
  static final byte RENEW = 4;

  /** Whether the acknowledgements of one partition are well formed and in order. */
  public static boolean areValid(List<Acknowledgement> all, boolean mayRenew) {
    long previous = -1;
    for (Acknowledgement each : all) {
      int count = each.types.size();
      if (each.first > each.last
          || each.first < previous
          || count == 0
          || (count > 1 && each.last - each.first != count - 1)) {
        return false;
      }
      for (byte type : each.types) {
        if (type < GAP || type > (mayRenew ? RENEW : REJECT)) {
          return false;
        }
      }
      previous = each.last;
    }
    return true;
  }

  byte typeAt(long offset) {
    return types.get(types.size() == 1 ? 0 : (int) (offset - first));
  }

  /** The last of the consecutive offsets that have the same type as this one. */
  long lastLike(long offset) {
    if (types.size() == 1) {
      return last;
    }
    byte type = typeAt(offset);
    long found = offset;
    while (found < last && typeAt(found + 1) == type) {
      found++;
    }
    return found;
  }
}
