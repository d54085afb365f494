package io.tidelog.bench.commands;

import java.util.List;

/**
 * What is timed, as lines of bash. {@code $B} is the broker, {@code $N} the size, and {@code $$}
 * makes a new name. {@code lines N} fails unless it reads that many.
 */
final class CommandLoads {
  static final double NO_AIM = Double.POSITIVE_INFINITY;

  /** What the broker and the working directory have before a load. */
  enum Input {
    /** N orders in the files values, keyed and json, and in the topic orders. */
    RECORDS,
    /** N topics with a record each, and N / 5 groups with offsets in five of them. */
    TOPICS
  }

  record Load(String name, Input input, List<Integer> sizes, List<Case> cases) {}

  /**
   * A pair of command lines.
   *
   * @param maxRatio of the wall times; an aim holds for the largest size
   */
  record Case(String name, String ours, String theirs, double maxRatio, double maxMib) {
    Case(String name, String ours, String theirs, double maxRatio) {
      this(name, ours, theirs, maxRatio, NO_AIM);
    }
  }

  /** By default kcat sleeps for a second whenever its queue is full. */
  private static final String KCAT =
      "kcat -b $B -q -c $N -X queued.min.messages=10000000 -X queued.max.messages.kbytes=2097151 ";

  private static final String CONSUME = "tidelog consume orders --exit-at-end";
  private static final String ALL = " | lines $N";
  private static final String LIST = "kafka TopicCommand --list";
  private static final String GROUPS = "kafka consumer.group.ConsumerGroupCommand ";
  private static final List<Integer> RECORDS = List.of(200_000, 2_000_000);
  private static final List<Integer> TOPICS = List.of(500, 5000);

  private static final List<Case> PRODUCE =
      List.of(
          new Case(
              "produce / kcat",
              "tidelog produce sink <values",
              "kcat -b $B -P -t sink <values",
              2,
              200),
          new Case(
              "produce --json / kcat",
              "tidelog produce sink --json json",
              "kcat -b $B -P -t sink -K '|' <keyed",
              2,
              200),
          new Case(
              "produce / Kafka",
              "tidelog produce sink <values",
              "kafka ConsoleProducer --topic sink <values",
              NO_AIM));

  private static final List<Case> CONSUMING =
      List.of(
          new Case("consume / kcat", CONSUME + ALL, KCAT + "-C -t orders" + ALL, 2, 200),
          new Case(
              "consume --json / kcat",
              CONSUME + " --json" + ALL,
              KCAT + "-C -t orders -J" + ALL,
              2,
              200),
          new Case(
              "consume --group / kcat",
              CONSUME + " --group g$$" + ALL,
              KCAT + "-X auto.offset.reset=earliest -G g$$ orders" + ALL,
              2,
              200));

  private static final List<Case> LISTS =
      List.of(
          new Case(
              "topics describe / Kafka",
              "tidelog topics describe | grep '^topic '" + ALL,
              "kafka TopicCommand --describe",
              0.5),
          new Case(
              "groups list / Kafka",
              "tidelog groups list | lines $((N / 5))",
              GROUPS + "--list --state",
              0.5));

  private static final List<Case> SHORT =
      List.of(
          new Case("--help / Kafka", "tidelog --help", LIST, 0.1),
          new Case("--version / Kafka", "tidelog --version", LIST, 0.2),
          new Case("topics list / Kafka", "tidelog topics list" + ALL, LIST, 0.2),
          new Case(
              "topics describe / Kafka",
              "tidelog topics describe topic-0",
              "kafka TopicCommand --describe --topic topic-0",
              0.2),
          new Case(
              "groups list / Kafka",
              "tidelog groups list | lines 1",
              GROUPS + "--list --state",
              0.2),
          new Case(
              "produce / Kafka",
              "echo a | tidelog produce topic-1",
              "echo a | kafka ConsoleProducer --topic topic-1",
              0.2),
          new Case(
              "consume / Kafka",
              "tidelog consume topic-0 --exit-at-end | lines 1",
              "kafka consumer.ConsoleConsumer --topic topic-0 --partition 0 --offset 0 --max-messages 1",
              0.2));

  private static final List<Case> MANY_FILES =
      List.of(
          new Case(
              "verify / cat",
              "tidelog verify $DATA",
              "find $DATA -name '*.log' -exec cat {} +",
              NO_AIM),
          new Case("health / kcat", "tidelog health", "kcat -b $B -L", NO_AIM));

  private static final List<Case> LARGE_FILES =
      List.of(
          new Case(
              "clone / cp",
              "tidelog clone -b $B $$ && rm -r $$",
              "cp -r $DATA $$ && sync -f $$ && rm -r $$",
              NO_AIM));

  private static final List<Case> ROUTES =
      List.of(
          new Case(
              "console search / kcat",
              "search orders absent",
              KCAT + "-C -t orders | { ! grep -i absent; }",
              NO_AIM));

  static final List<Load> LOADS =
      List.of(
          new Load("produce", Input.RECORDS, RECORDS, PRODUCE),
          new Load("consume", Input.RECORDS, RECORDS, CONSUMING),
          new Load("topics", Input.TOPICS, TOPICS, LISTS),
          new Load("short", Input.TOPICS, List.of(5), SHORT),
          new Load("files", Input.TOPICS, TOPICS, MANY_FILES),
          new Load("files", Input.RECORDS, List.of(800_000, 8_000_000), LARGE_FILES),
          new Load("routes", Input.RECORDS, RECORDS, ROUTES));

  private CommandLoads() {}
}
