/**
 * The listener, its connections, and the way from a request's path to its handler. {@link
 * io.ottla.http.server.Routes} lists every route. One virtual thread serves a request.
 */
@NullMarked
package io.ottla.http.server;

import org.jspecify.annotations.NullMarked;
