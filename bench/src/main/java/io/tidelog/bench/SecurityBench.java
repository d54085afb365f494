package io.tidelog.bench;

import io.tidelog.bench.load.JavaConsume;
import io.tidelog.bench.load.JavaProduce;
import io.tidelog.bench.load.RawFigures;
import io.tidelog.bench.load.RawProduce;
import io.tidelog.bench.load.Serving;
import io.tidelog.bench.load.ThrottledClients;
import io.tidelog.bench.result.Comparison;
import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Report;
import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.run.Load;
import io.tidelog.bench.run.Pairs;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Scratch;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.RunningServer;
import io.tidelog.bench.server.SecureListener;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.wire.Payload;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Function;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** Measures SASL_SSL beside Kafka, the cost of an authorizer, and the accuracy of a quota. */
public final class SecurityBench {
  private static final int OTHER_ACLS = 1000;
  private static final double TLS_CPU_TARGET = 1;
  private static final double QUOTA_BYTES_PER_SECOND = 1e6;

  /** Kafka lets a new client send about 10 s of its quota at once. The minute starts after that. */
  private static final Duration QUOTA_SETTLE = Duration.ofSeconds(12);

  private static final Figure RATE = Figure.of("rate", "MB/s");
  private static final Figure DEVIATION = Figure.of("off the quota", "%").valueAtMost(10);

  /** More and shorter pairs than beside Kafka, because the difference to detect is small. */
  private static final Plan AUTHORIZER_PLAN =
      new Plan(
          "authorizer",
          41,
          new Plan.Times(Duration.ofSeconds(8), Duration.ofMillis(500), Duration.ZERO),
          Plan.FULL.sizes());

  private final Path launcher;
  private final Path java;
  private final boolean isTrial;
  private final Report report;

  private SecurityBench(Path launcher, Path java, boolean isTrial, Report report) {
    this.launcher = launcher;
    this.java = java;
    this.isTrial = isTrial;
    this.report = report;
  }

  /** Measures, and returns the exit code. */
  public static int run(List<String> options) throws Exception {
    boolean isTrial = options.equals(List.of("try"));
    boolean isWarm = options.equals(List.of("warm"));
    boolean isTlsOnly = isWarm || options.equals(List.of("tls"));
    if (!isTrial && !isTlsOnly && !options.isEmpty()) {
      System.err.println("unknown arguments " + options + "; expected try, tls or warm");
      return 2;
    }
    Path java = Checkout.JAVA;
    Report report =
        Report.begin(java, options.isEmpty() ? "security" : "security, " + options.get(0));
    SecurityBench bench = new SecurityBench(Checkout.LAUNCHER, java, isTrial, report);
    try {
      if (isTlsOnly) {
        bench.measureBesideKafka(isWarm ? Plan.WARM : Plan.FULL, /* withQuota= */ false);
      } else {
        bench.measureAuthorizer();
        bench.measureBesideKafka(isTrial ? Plan.TRY : Plan.FULL, /* withQuota= */ true);
      }
    } catch (Exception e) {
      report.failed("the run", e);
    }
    if (!isTrial && !report.isEmpty()) {
      report.write(Checkout.RESULTS, "security");
    }
    return report.isWhole() ? 0 : 1;
  }

  /** Plaintext produce on Tidelog with an authorizer, beside Tidelog without one. */
  private void measureAuthorizer() throws Exception {
    Plan plan = isTrial ? Plan.TRY : AUTHORIZER_PLAN;
    // A super user would skip the ACL lookup. This one may create ACLs because the cluster has
    // none.
    Server guarded =
        new ConfiguredTidelog(
            launcher, node -> withAuthorizer(node, "allow.everyone.if.no.acl.found", "true"));
    Server open = new ConfiguredTidelog(launcher, node -> node);
    try (Scratch scratch = new Scratch();
        Serving with = Serving.start(guarded, scratch.folder("with"), plan);
        Serving without = Serving.start(open, scratch.folder("without"), plan)) {
      createAcls(with, "ANONYMOUS");
      List<Figure> figures =
          List.of(
              RawFigures.PER_REQUEST.besideBaseline().atMost(1.10),
              RawFigures.RATE.besideBaseline().atLeast(0));
      RawProduce load = new RawProduce("authorizer-1k", Payload.ONE_KIB, 1, figures);
      new Pairs(plan).run(load, with.server(), without.server()).forEach(report::add);
    }
  }

  private void measureBesideKafka(Plan plan, boolean withQuota) throws Exception {
    try (Scratch scratch = new Scratch()) {
      Path keystore = SecureListener.createKeystore(scratch.folder("keys"));
      SecureListener ours = new SecureListener(keystore, Ports.free());
      SecureListener theirs = new SecureListener(keystore, Ports.free());
      Server tidelog = new ConfiguredTidelog(launcher, node -> secured(node, ours));
      Server kafka =
          new KafkaServer(
              java, System.getProperty("java.class.path"), node -> secured(node, theirs));
      try (Serving our = Serving.start(tidelog, scratch.folder("tidelog"), plan);
          Serving their = Serving.start(kafka, scratch.folder("kafka"), plan)) {
        createAcls(our, SecureListener.USER);
        createAcls(their, SecureListener.USER);
        Function<RunningServer, Map<String, Object>> settings =
            server -> (server.equals(our.server()) ? ours : theirs).clientSettings();
        measureCpu("sasl-ssl-produce", new JavaProduce(settings), our, their);
        measureCpu("sasl-ssl-fetch", new JavaConsume(settings), our, their);
        if (withQuota) {
          measureQuota(throttled(our, ours), throttled(their, theirs));
        }
      }
    }
  }

  private void measureCpu(String name, Load.OfRequests load, Serving our, Serving their)
      throws Exception {
    for (Comparison row : new Pairs(our.plan()).run(load, our.server(), their.server())) {
      Figure figure = Figure.of(row.figure().name(), row.figure().unit());
      boolean isCpu = figure.equals(RawFigures.PER_GIB);
      report.add(
          new Comparison(
              name, isCpu ? figure.atMost(TLS_CPU_TARGET) : figure, row.ours(), row.theirs()));
    }
  }

  /** All four clients run at once: at this rate they do not compete for the processors. */
  private void measureQuota(ThrottledClients our, ThrottledClients their) throws Exception {
    ExecutorService threads = Executors.newCachedThreadPool();
    try {
      List<Future<Double>> rates =
          threads.invokeAll(List.of(our::produce, their::produce, our::consume, their::consume));
      addQuotaRows("quota-produce", rates.get(0).get(), rates.get(1).get());
      addQuotaRows("quota-fetch", rates.get(2).get(), rates.get(3).get());
    } finally {
      threads.shutdown();
    }
  }

  private void addQuotaRows(String name, double our, double their) {
    report.add(new Comparison(name, RATE, List.of(our / 1e6), List.of(their / 1e6)));
    report.add(
        new Comparison(name, DEVIATION, List.of(percentOff(our)), List.of(percentOff(their))));
  }

  private static double percentOff(double bytesPerSecond) {
    return 100 * Math.abs(bytesPerSecond / QUOTA_BYTES_PER_SECOND - 1);
  }

  private ThrottledClients throttled(Serving serving, SecureListener listener) throws Exception {
    ClientQuotaAlteration quotas =
        new ClientQuotaAlteration(
            new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, SecureListener.USER)),
            List.of(
                new ClientQuotaAlteration.Op("producer_byte_rate", QUOTA_BYTES_PER_SECOND),
                new ClientQuotaAlteration.Op("consumer_byte_rate", QUOTA_BYTES_PER_SECOND)));
    try (Admin admin = admin(serving)) {
      admin.alterClientQuotas(List.of(quotas)).all().get();
    }
    return isTrial
        ? new ThrottledClients(
            serving, listener.clientSettings(), Duration.ZERO, Duration.ofSeconds(5))
        : new ThrottledClients(
            serving, listener.clientSettings(), QUOTA_SETTLE, Duration.ofMinutes(1));
  }

  /** Setup and Kafka's controller use plaintext listeners. The measured user needs the ACLs. */
  static KafkaNode secured(KafkaNode node, SecureListener listener) {
    return withAuthorizer(listener.addTo(node), "super.users", "User:ANONYMOUS");
  }

  private static KafkaNode withAuthorizer(KafkaNode node, String setting, String value) {
    return node.with(
        Map.of(
            "authorizer.class.name",
            "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
            setting,
            value));
  }

  /** Allows a user the loads' topics, among the ACLs of many other users and topics. */
  static void createAcls(Serving serving, String user) throws Exception {
    List<AclBinding> acls = new ArrayList<>(List.of(allow(user, "load-", PatternType.PREFIXED)));
    for (int i = 0; i < OTHER_ACLS; i++) {
      PatternType type = i % 2 == 0 ? PatternType.LITERAL : PatternType.PREFIXED;
      acls.add(allow("user-" + i, (char) ('a' + i % 26) + "-topic-" + i, type));
    }
    try (Admin admin = admin(serving)) {
      admin.createAcls(acls).all().get();
    }
  }

  private static AclBinding allow(String user, String topic, PatternType type) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, type),
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }

  private static Admin admin(Serving serving) {
    return Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + serving.server().port()));
  }
}
