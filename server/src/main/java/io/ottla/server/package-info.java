/** The main program: configuration, start and stop. Only this layer connects the others. */
@NullMarked
package io.ottla.server;

import org.jspecify.annotations.NullMarked;
