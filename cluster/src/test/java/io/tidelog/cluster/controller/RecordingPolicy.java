package io.tidelog.cluster.controller;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/** Records its calls, and fails for resources whose name asks for that. */
public final class RecordingPolicy implements CreateTopicPolicy, AlterConfigPolicy {
  /** By the log.dirs of the node. */
  static final Map<Object, List<String>> CALLS = new ConcurrentHashMap<>();

  private List<String> calls;

  @Override
  public void configure(Map<String, ?> settings) {
    calls = CALLS.computeIfAbsent(settings.get("log.dirs"), node -> new CopyOnWriteArrayList<>());
  }

  @Override
  public void validate(CreateTopicPolicy.RequestMetadata request) {
    calls.add(request.toString());
    decide(request.topic());
  }

  @Override
  public void validate(AlterConfigPolicy.RequestMetadata request) {
    calls.add(request.resource() + " " + new TreeMap<>(request.configs()));
    decide(request.resource().name());
  }

  private static void decide(String name) {
    switch (name) {
      case "violating" -> throw new PolicyViolationException("Not this name.");
      case "throwing" -> throw new IllegalStateException("A planted fault");
      case "unlinked" -> throw new NoClassDefFoundError("A planted fault");
      default -> {}
    }
  }

  @Override
  public void close() {
    calls.add("close");
  }
}
