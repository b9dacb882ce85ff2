/**
 * The {@code ./ottla offset} commands, which show, commit and reset consumer group offsets. They
 * run on the main thread.
 */
@NullMarked
package io.ottla.cli.offset;

import org.jspecify.annotations.NullMarked;
