/**
 * Parses and validates the request head, that is, the request line and headers. This includes the
 * target, media type, host and origin. The connection's thread reads the head before a handler is
 * selected.
 */
@NullMarked
package io.ottla.http.wire.head;

import org.jspecify.annotations.NullMarked;
