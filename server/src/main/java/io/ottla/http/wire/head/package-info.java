/**
 * Validates the request head, that is, the request line and headers that Jetty has parsed. This
 * includes the target, media type, host and origin. Used by the request's thread.
 */
@NullMarked
package io.ottla.http.wire.head;

import org.jspecify.annotations.NullMarked;
