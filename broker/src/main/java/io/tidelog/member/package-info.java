/**
 * Job: one form for the members of groups and their subscriptions, which each group protocol
 * describes in its own way.
 *
 * <p>Start reading at: {@link io.tidelog.member.GroupMember}.
 *
 * <p>Uses: Kafka's message classes.
 *
 * <p>Threads: the caller's.
 */
package io.tidelog.member;
