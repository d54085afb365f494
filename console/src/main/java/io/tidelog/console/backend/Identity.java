package io.tidelog.console.backend;

import java.util.List;

/**
 * Whose data this is.
 *
 * @param clusterId null if the directory has no readable {@code meta.properties}
 * @param nodeId null in the same case
 * @param warnings what could not be read, as sentences
 */
public record Identity(String clusterId, Integer nodeId, List<String> warnings) {}
