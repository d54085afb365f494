/**
 * Measures the tests. {@link Coverage} records what each test method executes, and {@link Mutation}
 * uses that recording to choose the tests for each mutant. Both run in the root of the checkout,
 * and start one test JVM at a time.
 */
package io.tidelog.coverage;
