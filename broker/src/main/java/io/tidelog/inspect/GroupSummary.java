package io.tidelog.inspect;

/**
 * A group as ListGroups reports it. Internal: not part of the released API.
 *
 * @param type classic, consumer or streams
 * @param protocol the protocol type, such as consumer or connect; empty for a group that only
 *     commits offsets
 */
public record GroupSummary(String id, String type, String protocol, String state) {}
