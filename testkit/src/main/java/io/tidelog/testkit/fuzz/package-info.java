/**
 * Job: fuzz targets, their saved inputs, and a runner that lets a fuzzer search for new inputs.
 *
 * <p>Start reading at: {@link io.tidelog.testkit.fuzz.FuzzTarget}, the claim; then {@link
 * io.tidelog.testkit.fuzz.KnownInputs}, what each test run tries, and {@link
 * io.tidelog.testkit.fuzz.FuzzRun}, what {@code ./dev fuzz} does.
 *
 * <p>Uses: nothing of ours; Jazzer, when {@code ./dev fuzz} has put it on the class path.
 *
 * <p>Threads: everything runs on one thread.
 */
package io.tidelog.testkit.fuzz;
