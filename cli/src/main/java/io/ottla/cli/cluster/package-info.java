/** {@code ./ottla cluster}, {@code broker} and {@code limits}. Commands run on the main thread. */
@NullMarked
package io.ottla.cli.cluster;

import org.jspecify.annotations.NullMarked;
