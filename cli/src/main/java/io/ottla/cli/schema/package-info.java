/**
 * The {@code ./ottla schema} commands, which manage a cluster's schema registry. They run on the
 * main thread.
 */
@NullMarked
package io.ottla.cli.schema;

import org.jspecify.annotations.NullMarked;
