/**
 * Interprets the content of events: compiles filters, evaluates them, and indexes them by the
 * equalities that they require. Performs no I/O, and runs on the caller's thread.
 *
 * <p>State machines must not use this package. A library upgrade could change a verdict, and
 * replicas would then diverge.
 */
@NullMarked
package io.ottla.content;

import org.jspecify.annotations.NullMarked;
