/**
 * The {@code ./ottla group} commands, which manage consumer groups. They run on the main thread.
 */
@NullMarked
package io.ottla.cli.group;

import org.jspecify.annotations.NullMarked;
