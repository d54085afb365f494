package io.tidelog.disk;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Names the lock that every use of a member must hold. {@code ./dev lint} replaces it with Error
 * Prone's annotation, which the jars cannot have: {@code javac -Xlint} would warn their users.
 */
@Retention(RetentionPolicy.CLASS)
@Target({ElementType.FIELD, ElementType.METHOD})
public @interface GuardedBy {
  String value();
}
