/**
 * Job: an example Spring application that works off a queue and knows nothing of Tidelog.
 *
 * <p>Start reading at: {@link com.example.jobs.Worker}.
 *
 * <p>Uses: Spring, spring-kafka.
 *
 * <p>Threads: the listener runs on its container's thread.
 */
package com.example.jobs;
