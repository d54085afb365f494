package io.tidelog.console.backend;

/**
 * A node whose part of a response is unknown.
 *
 * @param reason a sentence that names the node
 */
public record Missing(int node, String reason) {}
