/**
 * Job: gets the lost offsets of a replica back from other replicas and stored copies, or gives them
 * up. It also finds where the log of an elected replica ends.
 *
 * <p>Start reading at: {@link io.tidelog.healing.Healer}, then {@link
 * io.tidelog.healing.HealingRound}. {@code HealingRules} has the decisions.
 *
 * <p>Uses: config, controller, metadata, record, storage.checkpoint, storage.epoch, storage.heal,
 * storage.ids, storage.log, storage.loss, storage.pace, storage.replica, storage.runtime,
 * storage.store, storage.tier, storage.txn, storage.view, Kafka's message and image classes, slf4j.
 *
 * <p>Threads: any thread may call the {@code Healer}. Its rounds run on the scheduler's background
 * threads.
 */
package io.tidelog.healing;
