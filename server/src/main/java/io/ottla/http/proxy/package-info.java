/**
 * Forwards HTTP requests that this node cannot handle to the controller or to a group coordinator's
 * node, and copies the responses back. The receiving node handles a forwarded request like any
 * other.
 */
@NullMarked
package io.ottla.http.proxy;

import org.jspecify.annotations.NullMarked;
