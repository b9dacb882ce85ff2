/**
 * The JSON building blocks of disk formats and inter-node messages. Any thread may call; this
 * package has no threads of its own.
 */
@NullMarked
package io.ottla.platform.json;

import org.jspecify.annotations.NullMarked;
