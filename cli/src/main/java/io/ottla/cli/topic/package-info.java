/** The {@code ./ottla topic} commands, which manage topics. They run on the main thread. */
@NullMarked
package io.ottla.cli.topic;

import org.jspecify.annotations.NullMarked;
