/**
 * Job: makes text from clients and files safe for logs, metrics and terminals, writes plurals, and
 * suggests names.
 *
 * <p>Start reading at: {@link io.tidelog.storage.text.Escape}.
 *
 * <p>Uses: nothing of ours.
 *
 * <p>Threads: any. It has no state.
 */
package io.tidelog.storage.text;
