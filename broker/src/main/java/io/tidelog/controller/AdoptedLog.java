package io.tidelog.controller;

import java.util.Map;
import org.apache.kafka.common.Uuid;

/**
 * A log of the library API, which is or becomes partition 0 of a topic.
 *
 * @param name the topic's name
 * @param id the topic id that its directory has
 * @param configs what the topic must have; its other configs stay
 */
public record AdoptedLog(String name, Uuid id, Map<String, String> configs) {}
