/**
 * A request as its handler sees it, and the two kinds of handlers. The packages of the routes, from
 * {@code cluster} to {@code upload}, depend on this one.
 */
@NullMarked
package io.ottla.http.routing;

import org.jspecify.annotations.NullMarked;
