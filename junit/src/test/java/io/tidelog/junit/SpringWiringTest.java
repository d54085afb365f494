package io.tidelog.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.junit.TidelogTest.Scope;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.test.context.TestPropertySource;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** Spring's context cache must never hand a test the address of another broker. */
class SpringWiringTest {
  private static final String PROPERTY = "spring.kafka.bootstrap-servers";
  private static final Map<Class<?>, ConfigurableApplicationContext> CONTEXTS = new HashMap<>();
  private static final List<Boolean> BROKER_RAN_AT_SHUTDOWN = new ArrayList<>();

  @BeforeEach
  void forget() {
    CONTEXTS.clear();
    BROKER_RAN_AT_SHUTDOWN.clear();
  }

  /** Stands for a bean that talks to the broker until it is destroyed. */
  static class Client implements DisposableBean {
    @Autowired(required = false)
    EmbeddedTidelog broker;

    @Override
    public void destroy() {
      if (broker != null) {
        BROKER_RAN_AT_SHUTDOWN.add(broker.isRunning());
      }
    }
  }

  @SpringJUnitConfig(Client.class)
  @TestPropertySource(properties = PROPERTY + "=configured:9092")
  abstract static class Base {
    @Autowired ConfigurableApplicationContext context;

    @Test
    void has_the_address(EmbeddedTidelog broker, @Autowired EmbeddedTidelog bean) {
      assertThat(bean).isSameAs(broker);
      assertThat(context.getEnvironment().getProperty(PROPERTY))
          .isEqualTo(broker.bootstrapServers());
      assertThat(
              context.getEnvironment().getProperty("spring.kafka.properties.schema.registry.url"))
          .isEqualTo(this instanceof ClassTwo ? broker.schemaRegistryUrl() : null);
      CONTEXTS.put(getClass(), context);
    }

    @Nested
    class Inner {
      @Test
      void shares_the_context(@Autowired ConfigurableApplicationContext own) {
        assertThat(own).isSameAs(context);
      }
    }
  }

  @TidelogTest
  static class ClassOne extends Base {}

  @TidelogTest(schemaRegistry = true)
  static class ClassTwo extends Base {}

  @TidelogTest(scope = Scope.RUN, topics = "one")
  static class RunOne extends Base {}

  @TidelogTest(scope = Scope.RUN, topics = "two")
  static class RunTwo extends Base {}

  @SpringJUnitConfig(Client.class)
  @TestPropertySource(properties = PROPERTY + "=configured:9092")
  static class WithoutBroker {
    @Test
    void keeps_its_property(@Autowired ConfigurableApplicationContext context) {
      assertThat(context.getEnvironment().getProperty(PROPERTY)).isEqualTo("configured:9092");
    }
  }

  @Test
  void only_classes_with_one_broker_share_a_context_and_it_closes_before_the_broker() {
    Launch.passing(
        9, ClassOne.class, RunOne.class, WithoutBroker.class, ClassTwo.class, RunTwo.class);
    assertThat(CONTEXTS.get(RunOne.class)).isSameAs(CONTEXTS.get(RunTwo.class));
    assertThat(CONTEXTS.values().stream().distinct())
        .hasSize(3)
        .noneMatch(ConfigurableApplicationContext::isActive);
    assertThat(BROKER_RAN_AT_SHUTDOWN).containsExactly(true, true, true);
  }

  @Test
  void a_class_that_runs_again_does_not_get_its_closed_context() {
    Launch.passing(4, ClassOne.class, RunOne.class);
    Launch.passing(4, ClassOne.class, RunOne.class);
    assertThat(BROKER_RAN_AT_SHUTDOWN).hasSize(4);
  }
}
