package io.tidelog.disk;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks what is public only so that another package of Tidelog can use it. It is not part of the
 * released API, and any version may change or remove it. On a package or a type, it covers
 * everything inside, but no subpackages. On a record component, it also covers the canonical
 * constructor.
 */
@Internal
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({
  ElementType.PACKAGE,
  ElementType.TYPE,
  ElementType.CONSTRUCTOR,
  ElementType.METHOD,
  ElementType.FIELD
})
public @interface Internal {}
