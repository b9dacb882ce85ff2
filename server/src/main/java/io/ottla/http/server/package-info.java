/**
 * The HTTP listener, connection handling and request dispatch. {@link io.ottla.http.server.Routes}
 * lists all routes. Each request runs on its connection's virtual thread.
 */
@NullMarked
package io.ottla.http.server;

import org.jspecify.annotations.NullMarked;
