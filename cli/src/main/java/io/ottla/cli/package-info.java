/** The command-line interface: the {@code ./ottla} commands that operate on a running server. */
@NullMarked
package io.ottla.cli;

import org.jspecify.annotations.NullMarked;
