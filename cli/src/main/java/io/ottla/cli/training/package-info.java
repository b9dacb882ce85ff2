/**
 * The training run that builds the CLI's JVM startup cache. Only the {@code ./ottla} launcher
 * starts it.
 */
@NullMarked
package io.ottla.cli.training;

import org.jspecify.annotations.NullMarked;
