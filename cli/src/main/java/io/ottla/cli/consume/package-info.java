/**
 * The {@code ./ottla consume} command, which prints events one per line. All events are printed by
 * the main thread. With {@code --follow} and no group, each partition is fetched by its own virtual
 * thread.
 */
@NullMarked
package io.ottla.cli.consume;

import org.jspecify.annotations.NullMarked;
