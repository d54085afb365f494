package io.tidelog.bench;

import io.tidelog.bench.life.Crash;
import io.tidelog.bench.life.Restart;
import io.tidelog.bench.life.Start;
import io.tidelog.bench.load.CatchUp;
import io.tidelog.bench.load.Compaction;
import io.tidelog.bench.load.Durable;
import io.tidelog.bench.load.EndToEnd;
import io.tidelog.bench.load.FirstRead;
import io.tidelog.bench.load.Footprint;
import io.tidelog.bench.load.Growth;
import io.tidelog.bench.load.IdempotentProduce;
import io.tidelog.bench.load.Idle;
import io.tidelog.bench.load.JavaCommits;
import io.tidelog.bench.load.JavaConsume;
import io.tidelog.bench.load.JavaProduce;
import io.tidelog.bench.load.JavaTransactions;
import io.tidelog.bench.load.LargeRequests;
import io.tidelog.bench.load.LongWrite;
import io.tidelog.bench.load.Purge;
import io.tidelog.bench.load.RawFetch;
import io.tidelog.bench.load.RawFigures;
import io.tidelog.bench.load.RawProduce;
import io.tidelog.bench.load.RawProduce.Checks;
import io.tidelog.bench.load.SmallRecords;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.wire.Payload;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.CompressionType;

/** All loads, with the ratios that they are to have. */
final class Loads {
  private static final int ONE = 1;
  private static final int FOUR = 4;
  private static final int EIGHT = 8;

  private Loads() {}

  /** Has a new server compile what most requests run through, before any load warms up. */
  static void runIn(RunningServer server, Plan plan) throws Exception {
    for (Load.OfRequests load :
        List.of(
            new RawFetch("fetch", FOUR, 1, List.of()),
            new RawProduce("produce", Payload.ONE_KIB, ONE, List.of()))) {
      try (Subject subject = load.on(server, plan)) {
        subject.warmUp();
        subject.warmUp();
      }
    }
  }

  /** Those that start servers. */
  static List<Load.OfLife> ofLife() {
    return List.of(
        new Start(),
        new Idle(),
        new Restart(),
        Crash.asByDefault(),
        Crash.withShortSession(),
        new FirstRead(),
        new Footprint());
  }

  /** Those on servers that run; what leaves many partitions behind comes last. */
  static List<Load.OfRequests> ofRequests(Plan plan) {
    List<Load.OfRequests> all = new ArrayList<>();
    all.add(new RawProduce("produce-1k", Payload.ONE_KIB, ONE, perRequest(1)));
    all.add(new RawProduce("produce-16k", Payload.KIB_16, ONE, withFloor(0.2)));
    all.add(
        new RawProduce(
            "produce-1m",
            Payload.MIB_1,
            ONE,
            List.of(
                RawFigures.PER_GIB.atMost(1),
                RawFigures.RATE,
                RawFigures.PER_GIB.besideFloor().atMost(1.4))));
    all.add(
        new RawProduce(
            "produce-8x16k",
            Payload.KIB_16,
            EIGHT,
            List.of(RawFigures.PER_GIB.atMost(1 / 3.0), RawFigures.RATE)));
    all.add(new IdempotentProduce());
    all.add(packed("produce-lz4", CompressionType.LZ4, Checks.USUAL, 1));
    all.add(packed("produce-zstd", CompressionType.ZSTD, Checks.USUAL, 1));
    all.add(packed("produce-lz4-header", CompressionType.LZ4, Checks.HEADER, 1 / 6.0));
    all.add(packed("produce-zstd-header", CompressionType.ZSTD, Checks.HEADER, 1 / 6.0));
    all.add(new RawFetch("fetch-16k", FOUR, 1, withFloor(1 / 6.0)));
    all.add(
        new RawFetch(
            "fetch-64k",
            FOUR,
            4,
            List.of(
                RawFigures.PER_REQUEST.atMost(1),
                RawFigures.RATE,
                RawFigures.PER_GIB.besideFloor().atMost(1.4))));
    all.add(new RawFetch("fetch-256k", FOUR, 16, perRequest(1)));
    all.add(
        new RawFetch(
            "fetch-1m",
            ONE,
            64,
            List.of(
                RawFigures.PER_REQUEST.atMost(1),
                RawFigures.RATE,
                RawFigures.PER_GIB.besideFloor().atMost(1.15))));
    all.add(new RawFetch("fetch-wide", FOUR, 1, 100, perRequest(1)));
    all.add(new JavaProduce());
    all.add(new JavaConsume());
    all.addAll(SmallRecords.ALL);
    all.add(new EndToEnd());
    all.addAll(JavaTransactions.ALL);
    all.add(new JavaCommits());
    all.add(new Durable());
    all.add(new CatchUp(ONE));
    all.add(new CatchUp(EIGHT));
    all.add(new LongWrite());
    all.add(new LargeRequests());
    all.add(new Compaction("compact", Compression.NONE));
    all.add(new Compaction("compact-lz4", Compression.lz4().build()));
    all.add(new Purge());
    plan.sizes().connectionSteps().forEach(count -> all.add(Growth.ofConnections(count)));
    plan.sizes().partitionSteps().forEach(count -> all.add(Growth.ofPartitions(count)));
    return all;
  }

  private static List<Figure> perRequest(double target) {
    return List.of(RawFigures.PER_REQUEST.atMost(target), RawFigures.RATE);
  }

  private static List<Figure> withFloor(double target) {
    return List.of(
        RawFigures.PER_REQUEST.atMost(target), RawFigures.RATE, RawFigures.PER_GIB.besideFloor());
  }

  private static RawProduce packed(
      String name, CompressionType type, Checks checks, double target) {
    return new RawProduce(
        name,
        Payload.packed(Compression.of(type).build()),
        ONE,
        checks,
        checks == Checks.HEADER ? withFloor(target) : perRequest(target));
  }
}
