/** Handlers that publish and read events at {@code /events}. Used by the route table. */
@NullMarked
package io.ottla.http.handler.event;

import org.jspecify.annotations.NullMarked;
