/**
 * The {@code ./ottla produce} and {@code ./ottla transaction publish} commands, which publish input
 * lines as events. A line is the input up to the next delimiter, by default a line feed. The main
 * thread reads and sends; completion callbacks run on the producer's threads.
 */
@NullMarked
package io.ottla.cli.produce;

import org.jspecify.annotations.NullMarked;
