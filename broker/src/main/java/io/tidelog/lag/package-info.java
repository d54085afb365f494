/**
 * Job: says how far and why a group is behind. Its coordinator gathers {@code GroupFacts} from
 * itself and from the leaders of the group's partitions, and {@code Explanation} turns them into
 * causes. The same facts give the lag in time, and the health finding about unread records. {@code
 * CommitChecks} asks the leaders whether a group is ahead of a log after a crash.
 *
 * <p>Start reading at: {@link io.tidelog.lag.Lag} and {@link io.tidelog.lag.GroupFacts}, then
 * {@link io.tidelog.lag.Explanation}.
 *
 * <p>Uses: activity, coordinator, coordinator.group, feature, health, member, metadata, record,
 * replica, security.acl, storage.config, storage.log, storage.producer, storage.runtime,
 * storage.scan, storage.store, storage.text, storage.view, Kafka's message and record classes,
 * RE2/J, slf4j.
 *
 * <p>Threads: surveys block on {@code tidelog-lag-}, whose threads end when no group is followed. A
 * leader reports on a disk worker, and waits for no other node.
 */
package io.tidelog.lag;
