/**
 * Job: runs an embedded broker for JUnit tests and injects it. If Spring's test framework is
 * present, it also gives the broker to the application context. Quarkus and Micronaut get its
 * address from a system property.
 *
 * <p>Start reading at: {@link io.tidelog.junit.TidelogTest}, then {@code SharedBroker}.
 *
 * <p>Uses: embedded, JUnit Jupiter, optionally Spring's test framework.
 *
 * <p>Threads: none of its own. Test classes may run in parallel.
 */
package io.tidelog.junit;
