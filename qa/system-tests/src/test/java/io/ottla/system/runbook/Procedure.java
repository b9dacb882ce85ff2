package io.ottla.system.runbook;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/** Names the sections of the manual that a test follows. */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
@interface Procedure {
  /**
   * Each is a file in {@code docs/operations}, a colon and a heading: {@code machines.md: Move a
   * node}.
   */
  String[] value();
}
