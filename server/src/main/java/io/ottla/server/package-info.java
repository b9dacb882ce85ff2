/**
 * The server's entry point: configuration, startup and shutdown. This is the only package that
 * wires the other layers together.
 */
@NullMarked
package io.ottla.server;

import org.jspecify.annotations.NullMarked;
