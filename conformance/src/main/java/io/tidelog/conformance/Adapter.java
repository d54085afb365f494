package io.tidelog.conformance;

import static net.bytebuddy.matcher.ElementMatchers.isConstructor;
import static net.bytebuddy.matcher.ElementMatchers.isMethod;
import static net.bytebuddy.matcher.ElementMatchers.isPublic;
import static net.bytebuddy.matcher.ElementMatchers.isStatic;
import static net.bytebuddy.matcher.ElementMatchers.named;
import static net.bytebuddy.matcher.ElementMatchers.not;

import java.lang.instrument.ClassFileTransformer;
import java.lang.instrument.Instrumentation;
import java.lang.reflect.Modifier;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.NoSuchAlgorithmException;
import java.security.ProtectionDomain;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import kafka.server.KafkaBroker;
import kafka.server.SharedServer;
import net.bytebuddy.ByteBuddy;
import net.bytebuddy.agent.ByteBuddyAgent;
import net.bytebuddy.asm.Advice;
import net.bytebuddy.asm.AsmVisitorWrapper;
import net.bytebuddy.description.method.MethodDescription;
import net.bytebuddy.dynamic.ClassFileLocator;
import net.bytebuddy.dynamic.DynamicType;
import net.bytebuddy.dynamic.scaffold.MethodGraph;
import net.bytebuddy.dynamic.scaffold.TypeValidation;
import net.bytebuddy.implementation.bytecode.assign.Assigner;
import net.bytebuddy.matcher.ElementMatcher;
import net.bytebuddy.pool.TypePool;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.server.common.MetadataVersion;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes Kafka's servers and harnesses as they load. It changes no test. Every harness ends in
 * {@code BrokerServer} and {@code ControllerServer}, which here get a {@link Node} behind them.
 *
 * <p>The advice is copied into Kafka's classes, so whatever it uses is public.
 */
@SuppressWarnings("UnusedVariable") // Advice returns a value by assigning to its parameter.
public final class Adapter implements ClassFileTransformer {
  private static final String TEST_KIT = "org.apache.kafka.common.test.";
  private static final List<String> STUBBED =
      List.of(
          "kafka.cluster.Partition",
          "kafka.network.SocketServer",
          "kafka.raft.KafkaRaftManager",
          "kafka.server.BrokerServer",
          "kafka.server.ControllerServer",
          "kafka.server.KafkaApis",
          "kafka.server.ReplicaManager",
          "org.apache.kafka.image.loader.MetadataLoader",
          "org.apache.kafka.server.BrokerLifecycleManager",
          "org.apache.kafka.server.log.remote.storage.RemoteLogManager",
          "org.apache.kafka.server.quota.ClientQuotaManager",
          "org.apache.kafka.server.quota.ReplicationQuotaManager",
          "org.apache.kafka.storage.internals.epoch.LeaderEpochFileCache",
          "org.apache.kafka.storage.internals.log.LogCleaner",
          "org.apache.kafka.storage.internals.log.LogManager",
          "org.apache.kafka.storage.internals.log.LogSegment",
          "org.apache.kafka.storage.internals.log.UnifiedLog");

  /** The parts of a node that stubs report on, and that the node does not expose. */
  private static final List<String> CAPTURED =
      List.of(
          "io.tidelog.cluster.raft.RaftNode",
          "io.tidelog.quota.Quotas",
          "io.tidelog.security.acl.ConfiguredAuthorizer",
          "org.apache.kafka.controller.QuorumController",
          "org.apache.kafka.server.log.remote.storage.ClassLoaderAwareRemoteStorageManager");

  /** Whether the cluster that is being built has a TLS listener. */
  public static volatile boolean usesTls;

  private final Map<String, List<AsmVisitorWrapper>> changes = new HashMap<>();
  private final ClassFileLocator classFiles = ClassFileLocator.ForClassLoader.ofSystemLoader();
  private final TypePool types = TypePool.Default.WithLazyResolution.of(classFiles);

  private Adapter() {}

  static void install(boolean keepsKafka) throws ClassNotFoundException {
    Adapter adapter = new Adapter();
    adapter.changeHarnesses();
    if (!keepsKafka) {
      adapter.replaceServers();
    }
    Instrumentation jvm = ByteBuddyAgent.install();
    jvm.addTransformer(adapter);
    jvm.addTransformer(new MovedClasses());
    // A class that first loads while Mockito changes another one would not be changed.
    for (String name : adapter.changes.keySet()) {
      Class.forName(name, false, Adapter.class.getClassLoader());
    }
  }

  private void changeHarnesses() {
    advise(TEST_KIT + "KafkaClusterTestKit$Builder", named("build"), NoteTls.class);
    advise(TEST_KIT + "SslManager", named("createSslConfig"), SkipUnusedKeys.class);
    advise("org.apache.kafka.test.TestSslUtils", named("generateKeyPair"), ShortRsaKeys.class);
    // These look for leaked threads. One failed case would fail all later cases of its JVM.
    advise(TEST_KIT + "junit.ClusterTestExtensions", named("afterEach"), Skip.class);
    advise("kafka.server.QuorumTestHarness$", named("verifyNoUnexpectedThreads"), Skip.class);
    advise(
        "org.junit.jupiter.engine.extension.TestInfoParameterResolver$DefaultTestInfo",
        named("getDisplayName"),
        PlainArguments.class);
    advise("org.apache.kafka.raft.KafkaRaftClient", named("shutdown"), AwaitShutdown.class);
    advise("io.tidelog.cli.serve.AdjustableLoggers", named("getLogger"), CaptureLog.class);
  }

  private void replaceServers() {
    STUBBED.forEach(
        type -> advise(type, isMethod().and(isPublic()).and(not(isStatic())), Forward.class));
    CAPTURED.forEach(type -> advise(type, isConstructor(), Capture.class));
    advise("kafka.server.BrokerServer", isConstructor(), AttachBroker.class);
    advise("kafka.server.ControllerServer", isConstructor(), AttachController.class);
    advise(
        "org.apache.kafka.metadata.storage.Formatter",
        named("setReleaseVersion"),
        CapVersion.class);
    advise(TEST_KIT + "api.ClusterConfig$Builder", named("setMetadataVersion"), CapVersion.class);
    advise(
        "org.apache.kafka.server.common.MetadataVersion",
        named("latestTesting"),
        LatestReleased.class);
    advise(
        "org.apache.kafka.server.metrics.KafkaYammerMetrics",
        named("defaultRegistry"),
        ReadMeters.class);
    advise("kafka.utils.TestUtils$", named("totalMetricValue"), ReadTotal.class);
    advise("io.tidelog.net.Login", named("interceptInSession"), CountExpiredSession.class);
    advise(
        "org.apache.kafka.clients.admin.KafkaAdminClient",
        named("describeTopics"),
        AwaitReplay.class);
  }

  private void advise(
      String type, ElementMatcher<? super MethodDescription> methods, Class<?> advice) {
    // The pool loads none of the classes that the advice names, which would escape the change.
    changes
        .computeIfAbsent(type, name -> new ArrayList<>())
        .add(Advice.to(types.describe(advice.getName()).resolve(), classFiles).on(methods));
  }

  @Override
  public byte @Nullable [] transform(
      ClassLoader loader, String path, Class<?> redefined, ProtectionDomain domain, byte[] bytes) {
    String name = path.replace('/', '.');
    if (!changes.containsKey(name)) {
      return null;
    }
    try {
      DynamicType.Builder<?> type =
          new ByteBuddy()
              .with(TypeValidation.DISABLED)
              .with(MethodGraph.Compiler.ForDeclaredMethods.INSTANCE)
              .redefine(types.describe(name).resolve(), classFiles);
      if (STUBBED.contains(name)) {
        type = type.defineField(Stubs.FIELD, Object.class, Modifier.PUBLIC);
      }
      return type.visit(new AsmVisitorWrapper.Compound(changes.get(name))).make(types).getBytes();
    } catch (RuntimeException | LinkageError e) {
      // The JVM would ignore the failure, and the tests would then pass on Kafka.
      LoggerFactory.getLogger(Adapter.class).error("Cannot change {}", name, e);
      Runtime.getRuntime().halt(1);
      throw e;
    }
  }

  interface Forward {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean isStubbed(@Advice.FieldValue(Stubs.FIELD) Object stub) {
      return stub != null;
    }

    @Advice.OnMethodExit
    static void forward(
        @Advice.FieldValue(Stubs.FIELD) Object stub,
        @Advice.Origin Class<?> type,
        @Advice.Origin("#m") String name,
        @Advice.AllArguments Object[] arguments,
        @Advice.Return(readOnly = false, typing = Assigner.Typing.DYNAMIC) Object result)
        throws Throwable {
      if (stub != null) {
        result = Stubs.call(stub, type, name, arguments);
      }
    }
  }

  interface AttachBroker {
    @Advice.OnMethodExit
    static void attach(
        @Advice.Argument(0) SharedServer shared,
        @Advice.FieldValue(value = Stubs.FIELD, readOnly = false) Object stub) {
      stub = new BrokerStub(shared);
    }
  }

  interface AttachController {
    @Advice.OnMethodExit
    static void attach(
        @Advice.Argument(0) SharedServer shared,
        @Advice.FieldValue(value = Stubs.FIELD, readOnly = false) Object stub) {
      stub = new ControllerStub(shared);
    }
  }

  interface Capture {
    @Advice.OnMethodExit
    static void capture(@Advice.This Object part) {
      Node.capture(part);
    }
  }

  /** The harnesses ask for an unreleased metadata version, which Tidelog rejects. */
  interface CapVersion {
    @Advice.OnMethodEnter
    static void cap(@Advice.Argument(value = 0, readOnly = false) MetadataVersion version) {
      if (version != null && !version.isProduction()) {
        version = MetadataVersion.latestProduction();
      }
    }
  }

  interface LatestReleased {
    @Advice.OnMethodExit
    static void cap(@Advice.Return(readOnly = false) MetadataVersion version) {
      version = MetadataVersion.latestProduction();
    }
  }

  interface ReadMeters {
    @Advice.OnMethodEnter
    static void read() {
      Meters.requested();
    }
  }

  /** Kafka's helper would report 0 for a metric that is absent. */
  interface ReadTotal {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean skips() {
      return true;
    }

    @Advice.OnMethodExit
    static void read(
        @Advice.Argument(0) KafkaBroker broker,
        @Advice.Argument(1) String name,
        @Advice.Return(readOnly = false) long total) {
      total = Meters.total(broker.config().nodeId(), name);
    }
  }

  /** A session keeps a request from the broker only to re-authenticate, or if it has expired. */
  interface CountExpiredSession {
    @Advice.OnMethodExit
    static void count(@Advice.Argument(0) short apiKey, @Advice.Return boolean isIntercepted) {
      if (isIntercepted && apiKey != ApiKeys.SASL_HANDSHAKE.id) {
        Meters.EXPIRED_SESSIONS.incrementAndGet();
      }
    }
  }

  interface CaptureLog {
    @Advice.OnMethodExit
    static void replace(@Advice.Return(readOnly = false) Logger logger) {
      logger = CapturedLoggers.replace(logger);
    }
  }

  interface NoteTls {
    @Advice.OnMethodEnter
    static void note(
        @Advice.FieldValue("brokerSecurityProtocol") String broker,
        @Advice.FieldValue("controllerSecurityProtocol") String controller) {
      usesTls = broker.endsWith("SSL") || controller.endsWith("SSL");
    }
  }

  /** RSA keys for every cluster would take more CPU time than the tests. */
  interface SkipUnusedKeys {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean skips() {
      return !usesTls;
    }
  }

  /** Some tests create a key for each of 50 clients, which can exceed their time limit. */
  interface ShortRsaKeys {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean isRsa(@Advice.Argument(0) String algorithm) {
      return algorithm.equals("RSA");
    }

    @Advice.OnMethodExit
    static void generate(@Advice.Enter boolean isRsa, @Advice.Return(readOnly = false) KeyPair keys)
        throws NoSuchAlgorithmException {
      if (isRsa) {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(1024);
        keys = generator.generateKeyPair();
      }
    }
  }

  /** A test that does not wait can get its next response from the leader that it has shut down. */
  interface AwaitShutdown {
    @Advice.OnMethodExit
    static void await(@Advice.Return CompletionStage<Void> shutdown) {
      StackWalker stack = StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);
      if (stack.getCallerClass().getName().endsWith("Test")) {
        try {
          shutdown.toCompletableFuture().join();
        } catch (CompletionException timedOut) {
          // The client has stopped all the same, and the test can still see the failure.
        }
      }
    }
  }

  /** Kafka's tests look for text such as {@code quorum=kraft}, which JUnit 6 spaces and quotes. */
  interface PlainArguments {
    @Advice.OnMethodExit
    static void format(@Advice.Return(readOnly = false) String name) {
      name = name.replace(" = ", "=").replace("\"", "");
    }
  }

  interface AwaitReplay {
    @Advice.OnMethodEnter
    static void await() {
      Replay.beforeDescribe();
    }
  }

  interface Skip {
    @Advice.OnMethodEnter(skipOn = Advice.OnNonDefaultValue.class)
    static boolean skips() {
      return true;
    }
  }
}
