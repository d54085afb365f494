package io.tidelog.storage.text;

import java.util.Collection;
import java.util.Locale;
import java.util.Optional;
import java.util.TreeSet;

/** Finds the name that a user probably meant. No suggestion is better than a wrong one. */
public final class Suggestion {
  private static final int MAX_EDITS = 2;
  private static final int CHARS_PER_EDIT = 4;

  private Suggestion() {}

  /** The end of a sentence, such as "; did you mean orders?". Empty if no name is close. */
  public static String hint(String wrong, Collection<String> known) {
    return closest(wrong, known).map(name -> "; did you mean " + name + "?").orElse("");
  }

  /** The known name that differs least, if it differs by a typing error or two. */
  public static Optional<String> closest(String wrong, Collection<String> known) {
    String best = null;
    int fewest = Math.min(MAX_EDITS, wrong.length() / CHARS_PER_EDIT) + 1;
    for (String candidate : new TreeSet<>(known)) {
      if (!candidate.equals(wrong) && Math.abs(candidate.length() - wrong.length()) < fewest) {
        int edits = edits(wrong.toLowerCase(Locale.ROOT), candidate.toLowerCase(Locale.ROOT));
        if (edits < fewest) {
          fewest = edits;
          best = candidate;
        }
      }
    }
    return Optional.ofNullable(best);
  }

  /** The characters to insert, delete, replace, or swap with a neighbour. */
  public static int edits(String from, String to) {
    int[] twoAbove = new int[to.length() + 1];
    int[] above = new int[to.length() + 1];
    for (int j = 0; j < above.length; j++) {
      above[j] = j;
    }
    for (int i = 1; i <= from.length(); i++) {
      int[] row = new int[above.length];
      row[0] = i;
      for (int j = 1; j < row.length; j++) {
        int replace = above[j - 1] + (from.charAt(i - 1) == to.charAt(j - 1) ? 0 : 1);
        row[j] = Math.min(replace, Math.min(above[j], row[j - 1]) + 1);
        if (i > 1
            && j > 1
            && from.charAt(i - 1) == to.charAt(j - 2)
            && from.charAt(i - 2) == to.charAt(j - 1)) {
          row[j] = Math.min(row[j], twoAbove[j - 2] + 1);
        }
      }
      twoAbove = above;
      above = row;
    }
    return above[to.length()];
  }
}
