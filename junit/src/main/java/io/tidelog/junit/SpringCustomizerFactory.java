package io.tidelog.junit;

import io.tidelog.embedded.EmbeddedTidelog;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.core.env.MapPropertySource;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;

/**
 * Gives the broker of a {@link TidelogTest} to Spring's application context. Only Spring loads this
 * class, through {@code META-INF/spring.factories}.
 */
final class SpringCustomizerFactory implements ContextCustomizerFactory {
  private static final String PROPERTY = "spring.kafka.bootstrap-servers";

  @Override
  public ContextCustomizer createContextCustomizer(
      Class<?> testClass, List<ContextConfigurationAttributes> attributes) {
    return SharedBroker.requestOf(testClass)
        .map(request -> new Customizer(request, SharedBroker.of(request)))
        .orElse(null);
  }

  /** Part of the key of Spring's context cache, so only classes with one broker share a context. */
  private record Customizer(BrokerRequest request, SharedBroker shared)
      implements ContextCustomizer {
    @Override
    public void customizeContext(
        ConfigurableApplicationContext context, MergedContextConfiguration configuration) {
      EmbeddedTidelog broker = shared.serve(request);
      Map<String, Object> properties = new HashMap<>(Map.of(PROPERTY, broker.bootstrapServers()));
      if (request.settings().containsKey(BrokerRequest.REGISTRY_ADDRESS)) {
        properties.put("spring.kafka.properties.schema.registry.url", broker.schemaRegistryUrl());
      }
      context
          .getEnvironment()
          .getPropertySources()
          .addFirst(new MapPropertySource("tidelog", properties));
      context.getBeanFactory().registerSingleton("embeddedTidelog", broker);

      // A cached context would keep reconnecting, perhaps to a later broker on the same port.
      Runnable closeContext = context::close;
      shared.beforeClose(closeContext);
      context.addApplicationListener(
          new OnClose(context, () -> shared.cancelBeforeClose(closeContext)));
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Customizer that && shared.equals(that.shared);
    }

    @Override
    public int hashCode() {
      return shared.hashCode();
    }

    /** Spring logs this, and the settings may hold a password. */
    @Override
    public String toString() {
      return "@TidelogTest on " + request.owner().getName();
    }
  }

  private record OnClose(ConfigurableApplicationContext context, Runnable action)
      implements ApplicationListener<ContextClosedEvent> {
    @Override
    public void onApplicationEvent(ContextClosedEvent event) {
      // A parent context also gets the events of its children.
      if (event.getApplicationContext().equals(context)) {
        action.run();
      }
    }
  }
}
