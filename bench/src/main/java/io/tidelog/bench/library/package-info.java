/**
 * Job: measures the library beside a bare file and three other embedded stores.
 *
 * <p>Start reading at: {@link io.tidelog.bench.library.LibraryBench}.
 *
 * <p>Uses: bench.result, bench.run, library, RocksDB, SQLite, Chronicle Queue.
 *
 * <p>Threads: the main thread, and the writers of one load.
 */
package io.tidelog.bench.library;
