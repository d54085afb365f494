/**
 * Checks that what was released keeps working: the Java API, the command line, the output that
 * scripts parse, and stored data.
 *
 * <p>The files in {@code src/test/resources/released} describe commit 10820a4. {@link
 * io.tidelog.released.RecordRelease} wrote them with that commit's jars. Never record them again
 * from a later build: a new release adds files of its own.
 */
package io.tidelog.released;
