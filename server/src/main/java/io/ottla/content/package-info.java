/**
 * Interprets the content of events, with filters and schemas. Performs no I/O, and runs on the
 * caller's thread.
 *
 * <p>State machines must not use these packages. A library upgrade could change a verdict, and
 * replicas would then diverge.
 */
@NullMarked
package io.ottla.content;

import org.jspecify.annotations.NullMarked;
