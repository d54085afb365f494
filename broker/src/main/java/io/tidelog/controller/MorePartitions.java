package io.tidelog.controller;

import java.util.List;
import java.util.Optional;

/**
 * A request for more partitions of a topic.
 *
 * @param topic the topic's name
 * @param partitions the new total
 * @param assignments the replicas of each added partition, in order, if the request assigns them
 */
public record MorePartitions(
    String topic, int partitions, Optional<List<List<Integer>>> assignments) {}
