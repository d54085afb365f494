/**
 * Job: an example of Tidelog's library API.
 *
 * <p>Start reading at: {@link com.example.journal.Journal}.
 *
 * <p>Uses: Tidelog's package library.
 *
 * <p>Threads: only the main thread.
 */
package com.example.journal;
