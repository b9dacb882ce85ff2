/**
 * Forwards HTTP requests that this node cannot handle to the controller or to a group coordinator's
 * node, and copies the responses back. The receiving node handles a forwarded request like any
 * other.
 *
 * <p>A connection to another node occupies up to 200 KiB. A request to the controller reserves that
 * from the request pool, because it is forwarded before it is authenticated. A forwarded poll or
 * stream is bounded only by its owner's connections. A node keeps 64 unused ones.
 */
@NullMarked
package io.ottla.http.proxy;

import org.jspecify.annotations.NullMarked;
