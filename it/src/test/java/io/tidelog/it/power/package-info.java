/**
 * Job: cuts the power of real file systems, and checks that all clients continue by themselves, and
 * that the journal neither loses nor revives a record. Only {@code ./dev power} runs these tests.
 *
 * <p>Start reading at: {@code PowerCutTrial}, then {@code CutLoop}; for the journal, {@code
 * JournalLoop}.
 *
 * <p>Uses: the nodes and clients of {@code io.tidelog.it.cluster}; loop devices, through {@code
 * volume.py}.
 *
 * <p>Threads: the test's, and one for each application.
 */
package io.tidelog.it.power;
