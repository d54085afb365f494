/**
 * Checks that what was released keeps working: the Java API, the command line, the output that
 * scripts parse, the console's API, the metrics, and stored data.
 *
 * <p>Each directory in {@code src/test/resources/released} describes one commit. {@link
 * io.tidelog.released.RecordRelease} wrote its files with that commit's code. Never record them
 * again from a later build: a new release adds a directory of its own.
 */
package io.tidelog.released;
