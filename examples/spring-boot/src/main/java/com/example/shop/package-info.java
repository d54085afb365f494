/**
 * Job: an example Spring Boot application that uses Kafka and knows nothing of Tidelog.
 *
 * <p>Start reading at: {@link com.example.shop.Shop}.
 *
 * <p>Uses: Spring Boot, spring-kafka.
 *
 * <p>Threads: the listener runs on its container's thread.
 */
package com.example.shop;
