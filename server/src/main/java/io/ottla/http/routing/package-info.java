/**
 * Route definitions, the request passed to handlers, and the interfaces for buffered and streaming
 * handlers. Used by {@code http.handler} and {@code http.server}.
 */
@NullMarked
package io.ottla.http.routing;

import org.jspecify.annotations.NullMarked;
