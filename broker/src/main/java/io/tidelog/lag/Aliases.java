package io.tidelog.lag;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Change;
import io.tidelog.activity.Reader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes the users' names out of one group's facts, because Describe on a group does not show them.
 * Of the users that share a client id and an address, the first gets no name and the others get a
 * number, so that they stay apart. A caller whose user is unknown counts as the first.
 */
@NullMarked
final class Aliases {
  /** The user of a member of which no request was seen. No client has it. */
  static final String NOBODY = "";

  private final Map<Caller, List<String>> users = new HashMap<>();

  Caller of(Caller caller) {
    Caller plain = caller.withUser(null);
    String user = caller.user();
    if (user == null || user.equals(NOBODY)) {
      return plain;
    }
    List<String> known = users.computeIfAbsent(plain, _ -> new ArrayList<>());
    if (!known.contains(user)) {
      known.add(user);
    }
    int index = known.indexOf(user);
    return index == 0 ? plain : caller.withUser(Integer.toString(index));
  }

  GroupFacts.Member of(GroupFacts.Member one) {
    return new GroupFacts.Member(
        one.key(), of(one.caller()), one.partitions(), one.knownMs(), one.commitAgoMs());
  }

  GroupFacts.Failure of(GroupFacts.Failure one) {
    return new GroupFacts.Failure(of(one.caller()), one.trouble());
  }

  Change of(Change one) {
    return new Change(
        one.kind(),
        one.member(),
        of(one.caller()),
        one.reason(),
        one.agoMs(),
        one.mayHaveTimedOut());
  }

  @Nullable Reader of(@Nullable Reader one) {
    return one == null ? null : one.with(of(one.caller()));
  }
}
