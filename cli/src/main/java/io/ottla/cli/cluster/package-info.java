/**
 * {@code ./ottla cluster}, {@code broker}, {@code limits} and {@code producer}. Commands run on the
 * main thread.
 */
@NullMarked
package io.ottla.cli.cluster;

import org.jspecify.annotations.NullMarked;
