package io.tidelog.junit;

import io.tidelog.embedded.EmbeddedTidelog;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Optional;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ConditionEvaluationResult;
import org.junit.jupiter.api.extension.ExecutionCondition;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestInstancePostProcessor;
import org.junit.platform.commons.support.HierarchyTraversalMode;
import org.junit.platform.commons.support.ReflectionSupport;

/** Implements {@link TidelogTest}: ties a broker to JUnit's lifecycle and injects it. */
final class TidelogExtension
    implements ExecutionCondition,
        BeforeAllCallback,
        AfterAllCallback,
        AfterEachCallback,
        TestInstancePostProcessor,
        ParameterResolver {
  private static final ExtensionContext.Namespace NAMESPACE =
      ExtensionContext.Namespace.create(TidelogExtension.class);
  private static final String AUTOWIRED = "org.springframework.beans.factory.annotation.Autowired";

  /** The broker of a test class, and what that class asked of it. */
  private record Binding(BrokerRequest request, SharedBroker shared) {
    EmbeddedTidelog broker() {
      return shared.serve(request);
    }
  }

  /** Only a condition runs before a framework's extension, in any order of the annotations. */
  @Override
  public ConditionEvaluationResult evaluateExecutionCondition(ExtensionContext context) {
    Class<?> type = context.getRequiredTestClass();
    if (context.getTestMethod().isEmpty()
        && Arrays.stream(Framework.values()).anyMatch(framework -> framework.runs(type))) {
      Binding binding = bind(context);
      if (Framework.QUARKUS.runs(type)) {
        requireBrokerOfApplication(context, binding.request);
      }
      ExtensionContext.Store store = context.getStore(NAMESPACE);
      SystemProperty.set(store, "kafka.bootstrap.servers", binding.broker().bootstrapServers());
      if (binding.request.settings().containsKey(BrokerRequest.REGISTRY_ADDRESS)) {
        SystemProperty.set(
            store, "kafka.schema.registry.url", binding.broker().schemaRegistryUrl());
      }
    }
    return ConditionEvaluationResult.enabled("@TidelogTest disables no test");
  }

  /** Quarkus loads the test classes of each application with a class loader of its own. */
  @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent.
  private static void requireBrokerOfApplication(ExtensionContext context, BrokerRequest request) {
    BrokerRequest first =
        context
            .getRoot()
            .getStore(NAMESPACE)
            .getOrComputeIfAbsent(
                request.owner().getClassLoader(), loader -> request, BrokerRequest.class);
    if (!first.key().equals(request.key())) {
      throw new ExtensionConfigurationException(
          "@TidelogTest on %s asks for another broker than on %s, but Quarkus runs one application for both. Give them the same nodes, settings and schemaRegistry, or different test profiles."
              .formatted(request.owner().getName(), first.owner().getName()));
    }
  }

  @Override
  public void beforeAll(ExtensionContext context) throws IllegalAccessException {
    Class<?> type = context.getRequiredTestClass();
    BrokerRequest.of(type).ifPresent(SharedBroker::classStarted);
    inject(type, null, bind(context).broker());
  }

  @Override
  public void afterAll(ExtensionContext context) {
    Class<?> type = context.getRequiredTestClass();
    Binding binding = context.getStore(NAMESPACE).get(type, Binding.class);
    if (binding != null) {
      SharedBroker.classFinished(binding.request);
    }
  }

  @Override
  public void postProcessTestInstance(Object instance, ExtensionContext context)
      throws IllegalAccessException {
    inject(instance.getClass(), instance, bind(context).broker());
  }

  @Override
  public void afterEach(ExtensionContext context) {
    bind(context).shared.reset();
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    // JUnit rejects a parameter that two extensions claim, and Spring has the broker as a bean.
    return parameter.isAnnotated(BootstrapServers.class)
        || (parameter.getParameter().getType() == EmbeddedTidelog.class
            && !isAutowired(parameter.getParameter())
            && !isAutowired(parameter.getDeclaringExecutable()));
  }

  @Override
  public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return valueFor(
        parameter.getParameter(), parameter.getParameter().getType(), bind(context).broker());
  }

  private static boolean isAutowired(AnnotatedElement element) {
    return Arrays.stream(element.getAnnotations())
        .anyMatch(annotation -> annotation.annotationType().getName().equals(AUTOWIRED));
  }

  /** Finds the nearest class with the annotation, and puts its broker into the right store. */
  private static Binding bind(ExtensionContext start) {
    for (ExtensionContext context = start;
        context.getTestClass().isPresent();
        context = context.getParent().orElseThrow()) {
      Class<?> type = context.getRequiredTestClass();
      boolean isContextOfClass =
          !context.getParent().flatMap(ExtensionContext::getTestClass).equals(Optional.of(type));
      Optional<BrokerRequest> request =
          isContextOfClass ? BrokerRequest.of(type) : Optional.empty();
      if (request.isPresent()) {
        return bind(context, request.get());
      }
    }
    throw new IllegalStateException(start.getDisplayName() + " has no @TidelogTest.");
  }

  @SuppressWarnings("deprecation") // JUnit 5 lacks computeIfAbsent.
  private static Binding bind(ExtensionContext context, BrokerRequest request) {
    return context
        .getStore(NAMESPACE)
        .getOrComputeIfAbsent(
            request.owner(),
            owner -> {
              SharedBroker shared = SharedBroker.of(request);
              ExtensionContext lifetime =
                  request.scope() == TidelogTest.Scope.RUN ? context.getRoot() : context;
              // A store closes the latest entry first, and Quarkus must stop before its broker.
              lifetime.getStore(NAMESPACE).getOrComputeIfAbsent(shared, first -> shared);
              return new Binding(request, shared);
            },
            Binding.class);
  }

  /**
   * @param instance null for the static fields
   */
  private static void inject(Class<?> type, Object instance, EmbeddedTidelog broker)
      throws IllegalAccessException {
    for (Field field :
        ReflectionSupport.findFields(
            type, TidelogExtension::isInjected, HierarchyTraversalMode.TOP_DOWN)) {
      if (Modifier.isStatic(field.getModifiers()) != (instance == null)) {
        continue;
      }
      if (Modifier.isFinal(field.getModifiers())) {
        throw new ExtensionConfigurationException(
            "@BootstrapServers is on " + field + ", which must not be final.");
      }
      field.setAccessible(true);
      field.set(instance, valueFor(field, field.getType(), broker));
    }
  }

  /** A final broker field belongs to the test: a constructor sets it, or it is a second broker. */
  private static boolean isInjected(Field field) {
    return field.isAnnotationPresent(BootstrapServers.class)
        || (field.getType() == EmbeddedTidelog.class && !Modifier.isFinal(field.getModifiers()));
  }

  private static Object valueFor(AnnotatedElement target, Class<?> type, EmbeddedTidelog broker) {
    if (!target.isAnnotationPresent(BootstrapServers.class)) {
      return broker;
    }
    if (type != String.class) {
      throw new ExtensionConfigurationException(
          "@BootstrapServers is on " + target + ", which must be a String.");
    }
    return broker.bootstrapServers();
  }
}
